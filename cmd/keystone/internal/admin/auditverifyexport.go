package admin

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// maxExportLine is far above the size of any event.
const maxExportLine = 1 << 20

// exportCheck verifies the output of "keystone audit export". Anybody can compute the hashes of a forged export, so an
// entry counts as intact only if a signature or the anchor covers it.
type exportCheck struct {
	path       string
	signatures *signatureCheck
	mark       anchor

	chain      iam.AuditChain
	siteEvents int
}

// openExport returns nil for a state file, which begins with the page number 0. It also returns nil for a file that
// can't be opened, which the store explains.
func openExport(path string) (text io.Reader, file *os.File) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil
	}

	buffered := bufio.NewReader(file)
	if start, _ := buffered.Peek(8); bytes.Equal(start, make([]byte, 8)) {
		_ = file.Close()
		return nil, nil
	}
	return textfile.NewReader(buffered), file
}

// verify returns what is proven about the export. Its Last is the last entry that is known to be intact.
func (x *exportCheck) verify(text io.Reader) (verification, error) {
	x.chain.Signed = x.signatures.check
	if err := x.follow(text); err != nil {
		return verification{}, err
	}

	if x.chain.First == 0 {
		return verification{}, fmt.Errorf("%s contains no audit events of its own cluster", x.path)
	}
	if err := errors.Join(x.chain.End(x.chain.Last, x.chain.Head), x.mark.check(&x.chain, nil)); err != nil {
		return verification{}, err
	}

	v := verificationOf(&x.chain, x.signatures.notary)
	last, head := x.mark.sequence, x.mark.hash
	if x.signatures.notary != nil && v.SignedUpTo > last {
		last, head = v.SignedUpTo, x.chain.Checkpoints[v.Checkpoints-1].Hash
	}

	switch {
	case last >= v.First:
		if last < x.chain.Last {
			v.UnprovenUpTo = x.chain.Last
		}
		v.Last, v.Head, v.SiteEvents = last, fmt.Sprintf("%d:%s", last, head), x.siteEvents
		return v, nil
	case x.signatures.notary == nil:
		return v, fmt.Errorf("entries %d to %d of %s fit together, but so would those of a forged export. "+
			"To prove that they are genuine, add --key or --anchor, with a value that \"keystone audit verify\" has printed at the cluster", v.First, v.Last, x.path)
	}
	return v, fmt.Errorf("%s has no signed checkpoint, so --key proves nothing. Release 0.11.0 and earlier exported no checkpoints. "+
		"Export the log again, or add --anchor", x.path)
}

func (x *exportCheck) follow(text io.Reader) error {
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxExportLine)

	for number := 1; lines.Scan(); number++ {
		line := bytes.Trim(lines.Bytes(), " \t\r\ufeff") // joined files have a byte order mark each
		if len(line) == 0 {
			continue
		}

		// This decoder refuses a repeated field and ignores one in other letter case. Otherwise, a line could show
		// one actor to its reader and another to this check.
		var event api.ExportedAuditEvent
		if err := json.Unmarshal(line, &event); err != nil || event.Hash == "" {
			return fmt.Errorf("line %d of %s is not a complete audit event. "+
				"--file needs the unchanged output of \"keystone audit export\", or a node's state.db", number, x.path)
		}

		if err := x.followEvent(event); err != nil {
			return fmt.Errorf("line %d of %s: %w", number, x.path, err)
		}
	}

	if err := lines.Err(); err != nil {
		return fmt.Errorf("%s can't be read as an export of the audit log: %w", x.path, err)
	}
	return nil
}

func (x *exportCheck) followEvent(event api.ExportedAuditEvent) error {
	if event.Site != "" {
		x.siteEvents++
		return nil
	}

	for _, listed := range event.Checkpoints {
		checkpoint, err := checkpointOf(listed)
		if err != nil {
			return err
		}

		// An export that was continued with --after still has the entries that the cluster has deleted since.
		if !checkpoint.Removed || x.chain.First == 0 {
			x.chain.Checkpoints = append(x.chain.Checkpoints, checkpoint)
		}
	}

	entry := entryOf(event.AuditEvent)
	if entry.Sequence == x.mark.sequence {
		x.mark.current = entry.Hash
	}

	err := x.chain.Follow(entry)
	if broken, ok := errors.AsType[*iam.AuditBreak](err); ok && broken.Sequence < entry.Sequence && broken.Sequence > x.chain.Last {
		return fmt.Errorf("%w. An export with filters, such as --from, --user or a view of the console, "+
			"has such gaps too, and can't be checked", err)
	}
	return err
}

func printExportVerification(cmd *cobra.Command, v verification) error {
	out := cmd.OutOrStdout()
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return v.writeJSON(out)
	}

	fmt.Fprintf(out, "The export is intact from entry %d up to entry %d.\n", v.First, v.Last)
	if v.UnprovenUpTo > 0 {
		fmt.Fprintf(out, "not proven   the entries after %d, up to %d: no checked signature and no anchor covers them\n", v.Last, v.UnprovenUpTo)
	}
	if v.First > 1 && v.Key == "" {
		fmt.Fprintf(out, "not proven   that Keystone itself deleted the entries before %d: add --key\n", v.First)
	}
	if v.SiteEvents > 0 {
		fmt.Fprintf(out, "not checked  the events that sites have reported (%d): check each site's own export\n", v.SiteEvents)
	}

	fmt.Fprintln(out, "not checked  names and notes, such as actor_name and cause, which no hash covers")
	fmt.Fprintln(out, "not checked  whether newer entries were cut off; --anchor detects that up to its own entry")

	if v.Key != "" && v.SignedAt != nil {
		fmt.Fprintf(out, "signatures   valid; the newest covers entry %d and was made at %s\n", v.SignedUpTo, v.SignedAt.Format(time.RFC3339))
	}
	return nil
}
