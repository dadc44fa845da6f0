package admin

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/text/textfile"
	"github.com/keystone-auth/keystone/store"
)

// verification is the result of a successful check of the audit log. A broken log gives an error instead.
type verification struct {
	First       uint64     `json:"first"` // 0 if the log is empty
	Last        uint64     `json:"last"`
	Head        string     `json:"head"` // sequence number and hash of the last entry, for --anchor
	Checkpoints int        `json:"checkpoints"`
	SignedUpTo  uint64     `json:"signed_up_to"`
	SignedAt    *time.Time `json:"signed_at"`
	Signatures  string     `json:"signatures"` // "good" or "not checked"
	Key         string     `json:"key"`        // the public key that the signatures were checked with

	// Only an export can have more than what is proven to be intact.
	UnprovenUpTo uint64 `json:"unproven_up_to,omitempty"` // its last entry, if that comes after Last
	SiteEvents   int    `json:"site_events,omitempty"`
}

func auditVerifyCommand() *cobra.Command {
	var file, key, anchor string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "verify",
		Short: "Check that nobody has altered the audit log",
		Long: `Checks the whole audit log and reports the first entry that was changed or is missing. The command gets the log from a
running node. With --file, the command instead reads the state file (state.db) of a stopped node, or the output of
"keystone audit export" without filters. An export needs --key or --anchor, and the command says up to which entry they
prove it.

The log contains signed checkpoints. To check the signatures, the command uses the cluster secret from KEYSTONE_SECRET
or from the data folder. The command also prints a public key. Anybody can check the log with that public key (--key),
without knowing the secret.

The command prints a line "head" with the sequence number and hash of the last entry. Save that value outside the
cluster, and pass it to --anchor the next time. An attacker who has the cluster secret and write access to all nodes
could replace the whole log. With --anchor, the command detects such a replacement.`,
		Example: `  keystone audit verify
  keystone audit verify --file /var/lib/keystone/state.db
  keystone audit verify --file audit.jsonl --key 3b6a…
  keystone audit verify --anchor 1200:5f0c…`,
		Args: cobra.NoArgs,
	}))
	cmd.Flags().StringVar(&file, "file", "", "read the log from this export or state.db file instead of from a running node")
	cmd.Flags().StringVar(&key, "key", "", "check signatures with this public key instead of the cluster secret. Separate several keys with commas")
	cmd.Flags().StringVar(&anchor, "anchor", "", "check that nobody has replaced the log since an earlier run of this command. Pass the value that the earlier run printed as \"head\", in the form sequence:hash")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		mark, err := parseAnchor(anchor)
		if err != nil {
			return err
		}

		signatures := new(signatureCheck)
		if key != "" {
			var ok bool
			if signatures.notary, ok = secret.AuditSignerOf(key); !ok {
				return cli.BadValue("key", "must be 64 hexadecimal digits: use the public key that \"keystone audit verify\" printed")
			}
		}

		text, export := openExport(file)
		if export == nil {
			return signatures.explain(verifyLog(cmd, file, signatures, mark))
		}
		defer func() { _ = export.Close() }()

		v, err := (&exportCheck{path: file, signatures: signatures, mark: mark}).verify(text)
		if err != nil {
			return signatures.explain(err)
		}
		return printExportVerification(cmd, v)
	}
	return cmd
}

// verifyLog checks the log of a running node, or that in a state file. Without --key, it uses the cluster secret.
func verifyLog(cmd *cobra.Command, file string, signatures *signatureCheck, mark anchor) (err error) {
	if signatures.notary == nil {
		secrets, err := SecretsOf(cmd, file)
		if err != nil {
			return err
		}
		if len(secrets) > 0 {
			signatures.notary = secret.NewAuditSigner(secrets[0], secrets[1:]...)
		}
	}

	var chain *iam.AuditChain
	if file != "" {
		chain, err = verifyFile(file, signatures.check, &mark)
	} else {
		err = operator.Run(cmd, func(_ context.Context, c *client.Client) (err error) {
			chain, err = verifyNode(cmd.Context(), c, signatures.check, &mark)
			return err
		})
	}

	if err == nil && file != "" && mark.sequence > chain.Last {
		fmt.Fprintln(cmd.ErrOrStderr(), "A state file lacks the last few seconds if its node crashed, or was running when the file was copied. "+
			"In that case, check the running node, without --file.")
	}
	if err = errors.Join(err, mark.check(chain, err)); err != nil {
		return err
	}
	return printVerification(cmd, verificationOf(chain, signatures.notary))
}

// signatureCheck verifies checkpoints, and remembers one that another key has signed.
type signatureCheck struct {
	notary  *secret.AuditSigner // nil: signatures are not checked
	foreign *iam.AuditCheckpoint
}

func (s *signatureCheck) check(c iam.AuditCheckpoint) error {
	if s.notary == nil {
		return nil
	}

	err := s.notary.Check(c)
	if errors.Is(err, secret.ErrOtherAuditKey) {
		s.foreign = &c
	}
	return err
}

// explain rewords a failure that a routine change of the cluster secret causes too. It stays a failure, because a
// forger would also sign with a new key.
func (s *signatureCheck) explain(err error) error {
	if err == nil || s.foreign == nil {
		return err
	}

	return fmt.Errorf("the audit log can't be verified, because entry %d is signed by another key, %x. "+
		"Either the cluster secret was changed, after which Keystone signs the whole log again, or the log is forged. "+
		"After a change, pass to --key the public key that \"keystone secret replace\" printed. Don't copy the key from this message. "+
		"Add --anchor with a \"head\" from before the change, to prove that the older entries are the same. "+
		"A file from before the change needs the old key; --key accepts several keys with commas between them", s.foreign.Sequence, s.foreign.Key)
}

// anchor is the value of --anchor: the last entry of the log, as an earlier run printed it.
type anchor struct {
	sequence uint64
	hash     iam.AuditHash
	current  iam.AuditHash // the hash that this entry has in the log now
}

func parseAnchor(text string) (a anchor, err error) {
	if text == "" {
		return a, nil
	}

	number, hash, _ := strings.Cut(text, ":")
	a.sequence, err = strconv.ParseUint(number, 10, 63)
	parsed, ok := iam.ParseAuditHash(hash)
	a.hash = parsed
	if err != nil || !ok || a.sequence == 0 {
		return a, cli.BadValue("anchor", "must be in the form sequence:hash. Copy the value from the line \"head\" in the output of an earlier \"keystone audit verify\"")
	}
	return a, nil
}

// check compares the log with the anchor. It does nothing if there is no anchor, or if the log has already failed
// verification.
func (a anchor) check(chain *iam.AuditChain, broken error) error {
	switch {
	case a.sequence == 0 || broken != nil:
		return nil
	case a.sequence > chain.Last:
		return &iam.AuditBreak{
			Sequence: chain.Last + 1,
			What:     fmt.Sprintf("this entry is missing. According to --anchor, the log had already reached entry %d", a.sequence),
		}
	case a.sequence < chain.First:
		return fmt.Errorf("--anchor names an old entry that Keystone has since deleted. The audit log now begins at entry %d. To get a new anchor, run the command without --anchor, and save the value of \"head\"", chain.First)
	case a.current == a.hash:
		return nil
	}

	return &iam.AuditBreak{
		Sequence: a.sequence,
		What:     fmt.Sprintf("the entry's hash is %s, but the hash in --anchor is %s. This means that the log was rewritten", a.current, a.hash),
	}
}

// SecretsOf returns the cluster secrets, with the current one first, or nothing if it finds none. It looks in the
// settings first, and then beside the given state file or in the data folder.
func SecretsOf(cmd *cobra.Command, file string) ([]secret.ClusterSecret, error) {
	var c config.Config
	from, problems := config.OpenSources(cmd.Flags(), config.PreparedEnvironment(cmd.Flags()))
	if len(problems) > 0 {
		return nil, problems[0]
	}

	for _, s := range config.Settings {
		if s.Env != "KEYSTONE_SECRET" && s.Env != "KEYSTONE_SECRET_PREVIOUS" {
			continue
		}

		v, err := from.Find(s)
		if err == nil && v.Text != "" {
			if err = s.Set(&c, v.Text); err != nil {
				err = s.Complaint(v.Name, v.Text, err)
			}
		}

		if err != nil {
			return nil, err
		}
	}

	if c.Node.Secret.IsZero() {
		if err := secretOfFolder(cmd, file, &c); err != nil || c.Node.Secret.IsZero() {
			return nil, err
		}
	}

	if folder, err := operator.DataFolder(cmd.Flags()); err == nil {
		return node.SecretsInEffect(folder, c.Node.Secret, c.Node.Previous)
	}
	return append([]secret.ClusterSecret{c.Node.Secret}, c.Node.Previous...), nil
}

// secretOfFolder reads the secret file beside the state file. A node keeps its secret there if none is configured.
func secretOfFolder(cmd *cobra.Command, file string, c *config.Config) error {
	folder := filepath.Dir(file)
	if url, _ := cmd.Flags().GetString("url"); url != "" && file == "" {
		return nil
	}

	if file == "" {
		var err error
		if folder, err = operator.DataFolder(cmd.Flags()); err != nil {
			return err
		}
	}

	text, err := textfile.Read(node.SecretFile(folder))
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) {
		return nil
	}

	if err == nil {
		var others []secret.ClusterSecret
		c.Node.Secret, others, err = secret.ParseClusterSecrets(string(text))
		c.Node.Previous = append(c.Node.Previous, others...)
	}
	return err
}

func verifyFile(path string, signed func(iam.AuditCheckpoint) error, mark *anchor) (*iam.AuditChain, error) {
	s, err := store.OpenUnverified(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = s.Close() }()

	chain, err := s.VerifyAudit(signed)
	if err != nil {
		return nil, err
	}

	return chain, s.View(func(r *store.Reader) error {
		e, _ := r.AuditEntry(mark.sequence)
		mark.current = e.Hash
		return nil
	})
}

// verifyNode verifies the log that a running node exports. It computes all hashes itself.
func verifyNode(ctx context.Context, c *client.Client, signed func(iam.AuditCheckpoint) error, mark *anchor) (*iam.AuditChain, error) {
	for {
		proof, err := auditProof(ctx, c)
		if err != nil {
			return nil, err
		}

		chain, err := followExport(ctx, c, proof, signed, mark)
		var broken *iam.AuditBreak
		if !errors.As(err, &broken) {
			return chain, err
		}

		// The oldest entries may have been removed between the two requests.
		again, failed := auditProof(ctx, c)
		if failed != nil || again.lastRemoved() == proof.lastRemoved() {
			return nil, err
		}
	}
}

// proof is the head and the checkpoints that a node reports. The exported log must match them.
type proof struct {
	sequence    uint64
	head        iam.AuditHash
	checkpoints []iam.AuditCheckpoint
}

// lastRemoved returns the sequence number of the last entry that was removed from the start of the log, or 0.
func (p proof) lastRemoved() uint64 {
	if len(p.checkpoints) == 0 || !p.checkpoints[0].Removed {
		return 0
	}
	return p.checkpoints[0].Sequence
}

func auditProof(ctx context.Context, c *client.Client) (p proof, err error) {
	for after := uint64(0); ; {
		page, err := c.AuditCheckpoints(ctx, after)
		if err != nil {
			return p, err
		}

		for _, checkpoint := range page.Checkpoints {
			read, err := checkpointOf(checkpoint)
			if err != nil {
				return p, err
			}
			p.checkpoints = append(p.checkpoints, read)
		}

		p.sequence = page.Sequence
		p.head, _ = iam.ParseAuditHash(page.Hash)
		if after = page.Next; after == 0 {
			return p, nil
		}
	}
}

func checkpointOf(c api.AuditCheckpoint) (iam.AuditCheckpoint, error) {
	hash, ok := iam.ParseAuditHash(c.Hash)
	key, badKey := hex.DecodeString(c.PublicKey)
	signature, badSignature := hex.DecodeString(c.Signature)
	if !ok || badKey != nil || badSignature != nil {
		return iam.AuditCheckpoint{}, &iam.AuditBreak{
			Sequence: c.Sequence,
			What: "the entry can't be verified, because the record with its signature is malformed. " +
				"The record may be damaged, or somebody may have altered it",
		}
	}

	return iam.AuditCheckpoint{
		Sequence:  c.Sequence,
		Hash:      hash,
		At:        iam.TimeOf(c.Time),
		Removed:   c.Removed,
		Key:       key,
		Signature: signature,
	}, nil
}

func followExport(ctx context.Context, c *client.Client, p proof, signed func(iam.AuditCheckpoint) error, mark *anchor) (*iam.AuditChain, error) {
	chain := &iam.AuditChain{Checkpoints: p.checkpoints, Signed: signed}
	err := c.ExportAudit(ctx, client.AuditQuery{After: p.lastRemoved()}, func(line []byte) error {
		var event api.AuditEvent
		if err := json.Unmarshal(line, &event); err != nil {
			return &iam.AuditBreak{Sequence: chain.Last + 1, What: "it cannot be read"}
		}
		if event.Sequence > p.sequence && chain.Last == p.sequence {
			return nil // the event was recorded after the proof was read
		}

		entry := entryOf(event)
		if entry.Sequence == mark.sequence {
			mark.current = entry.Hash
		}
		return chain.Follow(entry)
	})
	if err != nil {
		return nil, err
	}
	return chain, chain.End(p.sequence, p.head)
}

// entryOf converts an event of the API to a log entry. A malformed hash is not an error here, because it will match
// nothing.
func entryOf(e api.AuditEvent) iam.AuditEntry {
	entry := iam.AuditEntry{
		Sequence:  e.Sequence,
		At:        iam.TimeOf(e.Time),
		Type:      e.Type,
		Actor:     e.Actor,
		Target:    e.Target,
		Result:    e.Result,
		Reason:    e.Reason,
		IP:        e.IPAddress,
		UserAgent: e.UserAgent,
		RequestID: e.RequestID,
		Count:     e.Count,
	}

	entry.Hash, _ = iam.ParseAuditHash(e.Hash)
	entry.Previous, _ = iam.ParseAuditHash(e.PreviousHash)
	entry.Session, _ = iam.ParseID(e.SessionID)
	return entry
}

func verificationOf(chain *iam.AuditChain, notary *secret.AuditSigner) verification {
	v := verification{
		First:       chain.First,
		Last:        chain.Last,
		Head:        fmt.Sprintf("%d:%s", chain.Last, chain.Head),
		Checkpoints: len(chain.Checkpoints),
		Signatures:  "not checked",
	}
	if n := len(chain.Checkpoints); n > 0 {
		at := chain.Checkpoints[n-1].At.Std()
		v.SignedUpTo, v.SignedAt = chain.Checkpoints[n-1].Sequence, &at
	}
	if notary != nil {
		v.Signatures, v.Key = "good", notary.Key()
	}
	return v
}

func (v verification) writeJSON(out io.Writer) error { return json.NewEncoder(out).Encode(v) }

func printVerification(cmd *cobra.Command, v verification) error {
	out := cmd.OutOrStdout()
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return v.writeJSON(out)
	}
	if v.First == 0 {
		fmt.Fprintln(out, "the audit log is empty")
		return nil
	}

	fmt.Fprintf(out, "The audit log is intact from entry %d to entry %d.\nhead         %s\n"+
		"             This value identifies the last entry. Save it outside the cluster.\n"+
		"             To detect a replaced log, pass it to --anchor next time.\n", v.First, v.Last, v.Head)

	switch {
	case v.SignedAt == nil:
		fmt.Fprintln(out, "checkpoints  none yet")
	default:
		fmt.Fprintf(out, "checkpoints  %d in total; the newest covers the log up to entry %d and was signed at %s\n"+
			"             A checkpoint is a signature over the log. The next checkpoint will cover any newer entries.\n",
			v.Checkpoints, v.SignedUpTo, v.SignedAt.Format(time.RFC3339))
	}

	if v.Key == "" {
		fmt.Fprintln(out, "signatures   not checked: set KEYSTONE_SECRET or KEYSTONE_SECRET_FILE, or give the public key with --key")
		return nil
	}

	fmt.Fprintf(out, "signatures   valid, checked with the public key %s\n", v.Key)
	return nil
}
