package engine

import (
	"math"
	"net"
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// linuxUserOf names the user at the other end of a Unix socket, as in "root" or "ada as root". It returns "" for any
// other connection.
func linuxUserOf(conn net.Conn) string {
	socket, isUnix := conn.(*net.UnixConn)
	if !isUnix {
		return ""
	}

	raw, err := socket.SyscallConn()
	if err != nil {
		return ""
	}

	var peer *syscall.Ucred
	closed := raw.Control(func(fd uintptr) {
		peer, err = syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
	})
	if closed != nil || err != nil {
		return ""
	}

	// The login ID outlasts sudo and su. A service has none, and ProtectProc hides that of another user's process.
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(int(peer.Pid)) + "/loginuid")
	login, err := strconv.ParseUint(string(text), 10, 32)
	if err != nil || login == math.MaxUint32 || login == uint64(peer.Uid) {
		return linuxName(uint64(peer.Uid))
	}
	return linuxName(login) + " as " + linuxName(uint64(peer.Uid))
}

// linuxName returns the number for a user who is not in /etc/passwd.
func linuxName(uid uint64) string {
	number := strconv.FormatUint(uid, 10)
	if u, err := user.LookupId(number); err == nil {
		return u.Username
	}
	return "uid " + number
}
