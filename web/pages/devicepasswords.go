package pages

import (
	"cmp"
	"time"
)

// Why a device password was not created.
const (
	DevicePasswordRefused     Code = "device_password_refused"
	DevicePasswordName        Code = "device_password_name"
	DevicePasswordNeedsFactor Code = "device_password_needs_factor"
)

// DevicePasswords lists somebody's device passwords. It sends revoke-password, or name and application.
type DevicePasswords struct {
	Form     Form
	Username string
	All      []DevicePassword
	Now      time.Time
	Password string // that was just created
	Revoked  bool   // a password was just revoked
	Back     string
	Faults   []Fault

	Full         bool    // the person has as many as they can have
	SignIn       string  // where to sign in again before one can be created; "" = not needed
	Name, Chosen string  // as they were entered
	Applications []Field // names and client_ids

	// WiFi adds what to enter on a device.
	WiFi                    bool
	ServerName, Fingerprint string
	Certificate             string // address of the authority's certificate; "" = there is none to offer
	// The SHA-256 and SHA-1 digests of the server's certificate, which devices show. Fingerprint is that of the authority.
	ServerFingerprint, ServerThumbprint string
	AppleProfile                        string // its address; "" = there is none
}

// DevicePassword is a device password without its secret.
type DevicePassword struct {
	ID, Name, Application string
	Until, Used           time.Time // Used is zero if the password was never used
	Suspended             bool
	Provider              string // as in APIKey
}

type devicePasswordTexts struct {
	Title, Explain, Open, New, Ends, Name, NameHint, Application, Create, Created, Username, Password string
	Revoke, Revoked, Refused, NameRefused, NeedsFactor, Until, Suspended, Full, Again                 string
	WasCreated, WasRevoked, WasResumed                                                                string
}

type wifiTexts struct {
	Title, Explain, Connect, OnSlip, Certificate, CertificateExplain, Download, Fingerprint, NoCertificate string
	SetUp, SetUpExplain, ServerName, UnknownName, ServerFingerprint, ServerThumbprint                      string
	Android, AndroidInstall, AndroidChoose, AndroidFields, AndroidIdentity                                 string
	Apple, AppleChoose, AppleTrust, AppleDownload, AppleInstall, ApplePassword                             string
	AuthorityDownload, AuthorityFingerprint                                                                string
	Windows, WindowsInstall, WindowsChoose, WindowsTrust                                                   string
}

// refusalTexts say why an LDAP or RADIUS application refused a sign-in.
type refusalTexts struct {
	WrongPassword, WrongDevicePassword, DevicePasswordRequired, CodeRequired, WrongCode, SecondFactor, NoPassword, PasswordExpired       string
	Locked, Disabled, Expired, NotAssigned, TooMany, Unfinished, Directory, ApplicationOff, Address, Handshake, Method, OldDevice, Other string
	NetworkDevice, BrokenOff                                                                                                             string
}

func (p DevicePasswords) title(t *texts) string {
	if p.WiFi {
		return t.WiFi.Title
	}
	return t.DevicePasswords.Title
}

func (p DevicePasswords) explain(t *texts) string {
	if p.WiFi {
		return t.WiFi.Explain
	}
	return t.DevicePasswords.Explain
}

func (p DevicePasswords) serverName(t *texts) string { return cmp.Or(p.ServerName, t.WiFi.UnknownName) }

func (k DevicePassword) detail(t *texts, now time.Time) string {
	if k.Suspended {
		return t.DevicePasswords.Suspended
	}

	until, used := t.date(k.Until), t.APIKeys.Unused
	if k.Until.Sub(now) < 7*24*time.Hour {
		until = t.instant(k.Until)
	}
	if !k.Used.IsZero() {
		used = fill(t.APIKeys.Used, "time", t.ago(now, k.Used))
	}
	return t.withExtension(fill(t.DevicePasswords.Until, "time", until), k.Provider) + " · " + used
}

// refusal says why the event's application refused the sign-in, or "" if it didn't.
func (e Event) refusal(t *texts) string {
	if e.Cause == "" {
		return ""
	}

	r := t.Refusals
	return cmp.Or(map[string]string{
		"wrong_password": r.WrongPassword, "directory_refused": r.WrongPassword, "not_in_directory": r.WrongPassword,
		"wrong_device_password":    r.WrongDevicePassword,
		"device_password_required": r.DevicePasswordRequired, "code_required": r.CodeRequired, "wrong_second_factor": r.WrongCode,
		"second_factor_required": r.SecondFactor, "second_factor_unset": r.SecondFactor, "no_password": r.NoPassword, "password_expired": r.PasswordExpired,
		"user_locked": r.Locked, "user_disabled": r.Disabled, "left_directory": r.Disabled, "user_suspended": r.Disabled,
		"provider_withdrawn": r.Disabled, "owner_withdrawn": r.Disabled,
		"user_expired": r.Expired, "not_assigned": r.NotAssigned, "access_lapsed": r.NotAssigned, "too_many_attempts": r.TooMany,
		"sign_in_unfinished": r.Unfinished, "address_unconfirmed": r.Unfinished, "directory_unreachable": r.Directory, "client_disabled": r.ApplicationOff,
		"client_address": r.Address, "eap_handshake": r.Handshake, "eap_method": r.Method, "no_extended_master_secret": r.OldDevice,
		"radius_method": r.NetworkDevice, "mschapv2_off": r.NetworkDevice, "radius_incomplete": r.BrokenOff, "radius_state": r.BrokenOff,
		"eap_unfinished": r.BrokenOff, "access_ended": r.NotAssigned, "no_host_account": r.NotAssigned, "long_vpn_identity": r.NetworkDevice,
		"user_blocked": t.Site.Blocked, "feed_expired": t.Site.FeedExpired, "clock_behind_feed": t.Site.ClockBehind,
	}[e.Cause], fill(r.Other, "cause", e.Cause))
}
