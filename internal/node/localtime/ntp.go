package localtime

import (
	"context"
	"encoding/binary"
	"net"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
)

// Address is where chronyd asks its node. The port is below 1024, so that no other user can take it and set the clock.
const Address = "127.0.0.1:724"

// See RFC 5905, section 7.3.
const (
	packetSize     = 48
	versionMask    = 0b00_111_000
	modeMask       = 0b00_000_111
	modeClient     = 3
	modeServer     = 4
	unsynchronized = 0b11_000_000
	stratum        = 9        // so high that devices prefer any real time server
	precision      = 256 - 20 // 2^-20 seconds
	secondsTo1970  = 2_208_988_800
)

// serveChrony keeps trying a port that is taken, because the node is useful without it.
func (k *Keeper) serveChrony(ctx context.Context) {
	for {
		socket, err := new(net.ListenConfig).ListenPacket(ctx, "udp", k.Address)
		k.mu.Lock()
		k.listenError = err
		k.mu.Unlock()
		if err == nil {
			k.answerRequests(ctx, socket)
		}
		if !pause(ctx) {
			return
		}
	}
}

func (k *Keeper) answerRequests(ctx context.Context, socket net.PacketConn) {
	closeSocket := func() { _ = socket.Close() }
	defer closeSocket()
	defer context.AfterFunc(ctx, closeSocket)()
	request := make([]byte, packetSize)
	for {
		size, from, err := socket.ReadFrom(request)
		if err != nil {
			return
		}
		at := oscillator()
		now, agreed := k.timeAt(at)
		answer := ntpAnswer(request[:size], now, agreed)
		if answer == nil {
			continue
		}
		_, _ = socket.WriteTo(answer, from) // chronyd asks again
		k.mu.Lock()
		k.lastAsked = at
		if now.Sub(k.Now()).Abs() <= lease.MaxApart {
			k.lastInStep = at
		}
		k.mu.Unlock()
	}
}

// ntpAnswer returns nil for anything but a client's request.
func ntpAnswer(request []byte, now iam.Time, agreed bool) []byte {
	if len(request) < packetSize || request[0]&modeMask != modeClient {
		return nil
	}
	poll := request[2]
	answer := []byte{request[0]&versionMask | modeServer, stratum, poll, precision}
	if !agreed {
		answer[0] |= unsynchronized
	}
	answer = append(answer, make([]byte, 8)...) // root delay and dispersion
	answer = append(answer, "LOCL"...)
	answer = appendTimestamp(answer, now.Add(-time.Second)) // reference
	answer = append(answer, request[40:packetSize]...)      // origin
	answer = appendTimestamp(answer, now)                   // receive
	return appendTimestamp(answer, now)                     // transmit
}

// appendTimestamp lets the seconds wrap around in 2036, as NTP intends.
func appendTimestamp(packet []byte, t iam.Time) []byte {
	packet = binary.BigEndian.AppendUint32(packet, uint32(t.Unix()+secondsTo1970))
	return binary.BigEndian.AppendUint32(packet, uint32(int64(t.Std().Nanosecond())<<32/1e9))
}
