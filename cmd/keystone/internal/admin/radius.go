package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/iam"
)

var radiusFlagNames = []string{"vlan", "radius-attribute", "message-authenticator-optional", "disconnect-port", "radsec-certificate", "mschapv2", "class-groups", "ssid"}

func radiusFlags(f *pflag.FlagSet) {
	f.StringArray("vlan", nil, "RADIUS: VLAN for the members of a group, in the form GROUP=ID; can be repeated. An ID without a group applies to everybody. A person gets the first VLAN that applies to them")
	cli.SetsField(f, "radius.attributes", "vlan")
	f.StringArray("radius-attribute", nil, "RADIUS: attribute to send to the access point or switch when a person is accepted; can be repeated.\n"+
		"The form is NUMBER:TYPE=VALUE. To limit the attribute to one group, put GROUP= in front. Examples:\n"+
		"\"6:integer=7\" sends attribute 6 with the value 7.\n"+
		"\"11:text=staff\" sends attribute 11 with the text \"staff\".\n"+
		"\"9.1:text=staff\" sends attribute 1 of vendor 9.\n"+
		"\"Crew=6:integer=7\" sends attribute 6 only for members of the group Crew")

	cli.SetsField(f, "radius.attributes", "radius-attribute")
	f.Bool("message-authenticator-optional", false, "RADIUS: accept password requests that have no Message-Authenticator attribute. This makes RADIUS less secure")
	f.String("disconnect-port", "", "RADIUS: the devices' UDP port for Disconnect-Request, or \"none\" to send no disconnect requests (default: 3799)")
	cli.MarkNumbers(f, "disconnect-port")
	cli.SetsField(f, "radius.disconnect_port", "disconnect-port")
	f.StringArray("radsec-certificate", nil, "RADIUS: the file or SHA-256 fingerprint of a client certificate that the access point or switch must present for RadSec; can be repeated")
	cli.SetsField(f, "radius.certificates", "radsec-certificate")
	f.Bool("mschapv2", false, "RADIUS: accept device passwords by MS-CHAPv2 and EAP-MSCHAPv2 without a TLS tunnel, for IKEv2 VPNs and routers. Somebody who records such a sign-in can crack it")
	f.String("class-groups", "", "RADIUS: join a person's values of attribute 25 (Class) into one list of groups: \"ou\" for ocserv (OU=Deck;Night), or \"plain\" (Deck;Night)")
	cli.SetsField(f, "radius.class_groups", "class-groups")
	f.StringArray("ssid", nil, "RADIUS: name of the Wi-Fi network, for the Apple profile on the account page; can be repeated")
	cli.SetsField(f, "radius.ssids", "ssid")
}

// changeRADIUS applies the flags to the client's current options, because the API replaces them as a whole. now is nil
// if the client has none.
func changeRADIUS(f *pflag.FlagSet, now *api.RADIUSOptions, change *api.ClientOptions) error {
	if !usesRADIUS(f) {
		return nil
	}

	options := cmp.Or(now, new(api.RADIUSOptions))
	change.RADIUS = api.To(options)
	return readRADIUSFlags(f, options)
}

func readRADIUSFlags(f *pflag.FlagSet, o *api.RADIUSOptions) (err error) {
	for _, list := range radiusRuleLists {
		if o.Attributes, err = list.edit(f, o.Attributes); err != nil {
			return err
		}
	}

	if f.Changed("message-authenticator-optional") {
		o.MessageAuthenticatorOptional, _ = f.GetBool("message-authenticator-optional")
	}
	if f.Changed("mschapv2") {
		o.MSCHAPv2, _ = f.GetBool("mschapv2")
	}
	if f.Changed("class-groups") {
		o.ClassGroups, _ = f.GetString("class-groups")
	}
	if f.Changed("ssid") {
		o.SSIDs = givenValues(f, "ssid")
	}

	if port, _ := f.GetString("disconnect-port"); port == "none" || (port == "" && f.Changed("disconnect-port")) {
		o.DisconnectPort, o.NoDisconnect = 0, port == "none"
	} else if port != "" {
		n, err := cli.WholeNumber("disconnect-port", port, 1, 65535)
		if err != nil {
			return err
		}
		o.DisconnectPort, o.NoDisconnect = int64(n), false
	}

	if f.Changed("radsec-certificate") {
		o.Certificates = nil
	}

	for _, certificate := range givenValues(f, "radsec-certificate") {
		fingerprint, err := radsecFingerprint(certificate)
		if err != nil {
			return err
		}
		o.Certificates = append(o.Certificates, fingerprint)
	}
	return nil
}

func parseVLAN(text string) (api.RADIUSAttribute, error) {
	at := strings.LastIndexByte(text, '=')
	id, err := strconv.ParseInt(text[at+1:], 10, 64)
	if err != nil || id < 1 || id > 4094 || at == 0 {
		return api.RADIUSAttribute{}, fmt.Errorf("--vlan %q must be GROUP=ID or ID, with an ID between 1 and 4094, such as Crew=20", text)
	}
	return api.RADIUSAttribute{Group: text[:max(at, 0)], VLAN: id}, nil
}

var radiusAttributeFlag = regexp.MustCompile(`^(?:(.+?)=)??([0-9.]+):(text|integer)=(.+)$`)

func parseRADIUSAttribute(text string) (api.RADIUSAttribute, error) {
	parts := radiusAttributeFlag.FindStringSubmatch(text)
	if parts == nil {
		return api.RADIUSAttribute{}, fmt.Errorf("--radius-attribute %q must have the form NUMBER:TYPE=VALUE, such as 6:integer=7 or 11:text=staff. For more examples, see --help", text)
	}

	a := api.RADIUSAttribute{Group: parts[1], Attribute: parts[2]}
	if parts[3] == "text" {
		a.Text = parts[4]
		return a, nil
	}

	n, err := strconv.ParseUint(parts[4], 10, 32)
	if err != nil {
		return a, fmt.Errorf("--radius-attribute %q must have an integer between 0 and 4294967295", text)
	}

	a.Integer = new(int64(n))
	return a, nil
}

func radsecFingerprint(fileOrFingerprint string) (string, error) {
	if sum, err := hex.DecodeString(strings.ReplaceAll(fileOrFingerprint, ":", "")); err == nil && len(sum) == sha256.Size {
		return hex.EncodeToString(sum), nil
	}

	chain, err := cli.ReadCertificates(fileOrFingerprint, os.Stdin)
	if err != nil {
		return "", fmt.Errorf("--radsec-certificate must be a SHA-256 fingerprint or a certificate file: %w", err)
	}

	sum := sha256.Sum256(certfile.Leaf(chain).Raw)
	return hex.EncodeToString(sum[:]), nil
}

func radiusRows(c api.ClientOptions) []table.Row {
	if c.Protocol.Value != iam.ProtocolRADIUS {
		return nil
	}

	o := cmp.Or(c.RADIUS.Value, new(api.RADIUSOptions))
	var attributes []string
	for _, a := range o.Attributes {
		value := iam.RADIUSAttribute{VLAN: a.VLAN, Attribute: a.Attribute, Text: a.Text, Integer: a.Integer}
		attributes = append(attributes, cmp.Or(a.Group, "everybody")+": "+value.String())
	}

	port := strconv.FormatInt(cmp.Or(o.DisconnectPort, iam.DefaultDisconnectPort), 10)
	if o.NoDisconnect {
		port = "none"
	}

	return []table.Row{
		{"VLANs and attributes", strings.Join(attributes, "\n")},
		{"needs Message-Authenticator", yes(!o.MessageAuthenticatorOptional)},
		{"disconnect port", port},
		{"RadSec certificates", strings.Join(o.Certificates, "\n")},
		{"MS-CHAPv2 without a tunnel", yes(o.MSCHAPv2)},
		{"groups in Class", cmp.Or(o.ClassGroups, "no")},
		{"Wi-Fi networks", strings.Join(o.SSIDs, "\n")},
	}
}

// showRADIUSConnection prints what to enter on the access point or switch.
func showRADIUSConnection(ctx context.Context, cmd *cobra.Command, c *client.Client, made api.Client) error {
	listeners, err := c.Listeners(ctx)
	if err != nil { // the secret must be shown anyway
		return showClient(cmd, made)
	}
	if listeners.RADIUS == "" && listeners.RadSec == "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "This node doesn't listen for RADIUS yet. Run \"keystone listener enable radius\".")
	}

	fmt.Fprintln(cmd.ErrOrStderr(), "Enter these values on the access point, gateway or switch. If Keystone runs on several nodes, enter each node as a separate RADIUS server: \"keystone listener list\" shows them. The secret is shown only once.")
	methods := "PAP, PEAP with MSCHAPv2, EAP-TTLS with PAP"
	if o := made.RADIUS.Value; o != nil && o.MSCHAPv2 {
		methods += ", MS-CHAPv2, EAP-MSCHAPv2"
	}

	rows := []table.Row{
		{"client_id", made.ClientID},
		{"shared secret", made.ClientSecret},
		{"RADIUS server (UDP)", cmp.Or(listeners.RADIUS, "off")},
		{"accounting server (UDP)", cmp.Or(listeners.RADIUS, "off")},
		{"RadSec server (TLS)", cmp.Or(listeners.RadSec, "off")},
		{"methods", methods},
		{"server name for Wi-Fi", listeners.ServerName},
		{"allowed addresses", strings.Join(made.AllowedIPs, " ")},
	}
	return describe(cmd, made, slices.Concat(rows, protocolRows(made.ClientOptions), radiusRows(made.ClientOptions), accessRows(made.ClientOptions))...)
}

// printUnconfirmedDevices lists the RADIUS devices to which the person may still be connected.
func printUnconfirmedDevices(cmd *cobra.Command, devices *[]api.UnconfirmedDevice) {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON || devices == nil {
		return
	}

	var rows []table.Row
	var notes []string
	for _, d := range *devices {
		if d.Address == "" {
			notes = append(notes, d.Reason)
		} else {
			rows = append(rows, table.Row{d.ClientID, d.Address, d.Station, d.Reason})
		}
	}

	fmt.Fprintln(cmd.OutOrStdout(), "\nThe person may still be connected to your Wi-Fi or wired network, because Keystone could not confirm over RADIUS that all connections are closed. "+
		"Close them yourself on the access points or switches.")

	if len(rows) > 0 {
		cli.Table(cmd.OutOrStdout(), table.Row{"client", "access point or switch", "person's device", "why it may still be connected"}, rows)
	}

	for _, note := range notes {
		fmt.Fprintln(cmd.OutOrStdout(), note)
	}
}
