// Package importfile reads files with people (CSV, Excel, LDIF, htpasswd, JSON, and those of Keycloak, Auth0 and Authelia) and turns
// them into batches of an import.
// The command line and the upload share it, so it knows neither HTTP nor the store.
//
// CSV, Excel and JSON are decoded into a header and records, and one reader interprets those: see table.go.
//
// A file is streamed several times. [Open] reads all of it, so that a damaged one is refused before anything changes.
package importfile

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// Options say how a file is read.
type Options struct {
	FileName string
	Name     string            // the import's name; if empty, it is derived from the realm or the file name
	Encoding string            // of a file without a byte order mark; if empty, UTF-8
	Columns  map[string]string // maps the headers of a table to fields, to correct the detected mapping
	// DateOrder is api.DateOrderMonthFirst or api.DateOrderDayFirst. Without it, a date such as 3/4/2031 is refused.
	DateOrder string
	// IgnoreUnknownStatus imports a file even if it has an unknown column or attribute that may keep people out.
	IgnoreUnknownStatus bool
	// VerifyAddresses marks every email address as verified, whatever the file says.
	VerifyAddresses bool
	// Administrators lets the file add people to protected roles and groups.
	Administrators bool
	MaxBytes       int64 // after unpacking; 0: no limit
	MaxRows        int   // 0: no limit
}

// Error says why a file cannot be imported. It quotes nothing from the file except headers.
type Error struct {
	Line   int // 0: it is about the whole file
	Reason string
	Option string // encoding, columns, name, OptionDateOrder or OptionIgnoreUnknownStatus, if that option helps
}

// OptionIgnoreUnknownStatus is the Error.Option for a column that looks like a status. Options.Columns helps there too.
const OptionIgnoreUnknownStatus = "ignore_unknown_status"

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Reason
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Reason)
}

// parsedFile is a File as its helper process knows it.
type parsedFile struct {
	o        Options
	content  *io.SectionReader
	packed   bool
	encoding textfile.Encoding
	format   string
	source   string
	digest   string // of the content and options, because a cursor is valid only for the same file
	parse    parser
	columns  []api.ImportColumn
	ownRoles map[string]bool // see findOwnRoles
	// statusColumns is nil for the formats that are not tables.
	statusColumns []string
	// detectedOrganization is for api.ImportPartial.
	detectedOrganization bool
	// isRecognized says that source is the import that has the most of the file's people, not the file's own name.
	isRecognized bool
	// isPart says that a recognized file has under half of that import's people; see api.ImportPartial.AddsOnly.
	isPart bool
	// earlier caches the users of the import that source names, from before the run.
	earlier map[string]bool
	survey
}

// parser reads the rows of a file in their order.
type parser func(text io.Reader, emit func(*row) error) error

// parseFile detects the format of a file, and checks all of it.
func parseFile(content io.ReaderAt, size int64, o Options) (*parsedFile, error) {
	f := &parsedFile{o: o, content: io.NewSectionReader(content, 0, size)}
	steps := []func() error{
		f.checkDateOrder, f.unpack, f.checkEncoding, f.detectFormat, f.name, f.takeSurvey,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// bytes returns the unpacked file from its beginning.
func (f *parsedFile) bytes() io.Reader {
	raw := io.NewSectionReader(f.content, 0, f.content.Size())
	if !f.packed {
		return raw
	}

	unpacked, err := gzip.NewReader(raw)
	if err != nil {
		return failingReader{err}
	}
	return &unpacker{unpacked: unpacked, raw: raw}
}

// A compressed file may unpack to freeUnpacked bytes, or to maxPackRatio times its size. Real exports stay far below that.
const (
	freeUnpacked = 16 << 20
	maxPackRatio = 200
)

// unpacker fails as soon as a file has unpacked to far more than its compressed size.
type unpacker struct {
	unpacked io.Reader
	raw      *io.SectionReader
	size     int64
}

func (u *unpacker) Read(p []byte) (int, error) {
	n, err := u.unpacked.Read(p)
	u.size += int64(n)
	if read, _ := u.raw.Seek(0, io.SeekCurrent); u.size > max(freeUnpacked, maxPackRatio*read) {
		return n, &Error{Reason: fmt.Sprintf("the compressed file expands to more than %d times its size. If you expect that much data, unpack the file before you import it", maxPackRatio)}
	}
	return n, err
}

type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

func (f *parsedFile) text() io.Reader { return f.encoding.NewReader(f.bytes()) }

// otherFiles has the messages for kinds of files that people choose by mistake, by their first bytes.
var otherFiles = map[string]string{
	"\xd0\xcf\x11\xe0": "the file is a workbook in the old Excel format, or has a password: save the sheet as .xlsx without a password, or as CSV",
	"%PDF":             "the file is a PDF document: save the list as CSV",
	"\x28\xb5\x2f\xfd": "the file is compressed with Zstandard: unpack it with zstd -d",
	"\x04\x22\x4d\x18": "the file is compressed with LZ4: unpack it with lz4 -d",
	"\xfd7zX":          "the file is compressed with xz: unpack it with xz -d",
	"BZh9":             "the file is compressed with bzip2: unpack it with bzip2 -d",
}

func (f *parsedFile) unpack() error {
	head := make([]byte, DumpHeadBytes)
	n, err := f.content.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if advice := DumpAdvice(head[:n], cmp.Or(f.o.FileName, "FILE")); advice != "" {
		return &Error{Reason: advice}
	}

	magic := head[:4]
	if reason, known := otherFiles[string(magic)]; known {
		return &Error{Reason: reason}
	}

	f.packed = bytes.HasPrefix(magic, []byte("\x1f\x8b"))
	if string(magic) == "PK\x03\x04" {
		f.format = api.FormatExcel
	}

	sum, all := sha256.New(), f.bytes()
	if f.o.MaxBytes > 0 {
		all = io.LimitReader(all, f.o.MaxBytes+1)
	}

	size, err := io.Copy(sum, all)
	switch {
	case err != nil && f.packed && !errors.As(err, new(*Error)):
		return &Error{Reason: "the file is compressed with gzip, but damaged or incomplete: download or compress it again"}
	case err != nil:
		return err
	case f.o.MaxBytes > 0 && size > f.o.MaxBytes:
		return &Error{Reason: fmt.Sprintf("the file is larger than %d MiB: import it with keystone import --from FILE", f.o.MaxBytes>>20)}
	}

	fmt.Fprintf(sum, "%q %q", f.o.Encoding, f.o.Columns)
	sum.Write([]byte(f.o.DateOrder))
	f.digest = fmt.Sprintf("%.12x", sum.Sum(nil))
	return nil
}

// usualEncodings are the values that help with most files that are not UTF-8.
const usualEncodings = "windows-1252 (Western Europe, Americas), windows-1250 (Central Europe), " +
	"windows-1251 (Cyrillic), windows-1254 (Turkish), shift_jis (Japanese), gbk (Chinese), euc-kr (Korean), " +
	"macintosh and utf-16le"

func (f *parsedFile) checkEncoding() error {
	if f.format == api.FormatExcel {
		f.encoding = textfile.UTF8
		return nil
	}

	named, known := textfile.Named(f.o.Encoding)
	if !known {
		return &Error{Reason: "the encoding is not known. The usual ones are " + usualEncodings, Option: "encoding"}
	}

	head, _ := bufio.NewReader(f.bytes()).Peek(utf8.UTFMax) // a file may be shorter, and Check meets any other error
	f.encoding = named.UnlessMarked(head)

	err := f.encoding.Check(f.bytes())
	invalid, isInvalid := errors.AsType[*textfile.InvalidError](err)
	if !isInvalid {
		return err
	}

	reason := "this line is not valid text in the encoding " + f.encoding.Name
	if f.encoding.IsMarked {
		reason += ", which the file's byte order mark names. Save the file again as UTF-8"
		return &Error{Line: invalid.Line, Reason: reason}
	}

	reason += ". Save the file as UTF-8, or name its encoding. The usual ones are " + usualEncodings
	return &Error{Line: invalid.Line, Reason: reason, Option: "encoding"}
}

// headBytes is how much of a file is read to detect its format.
const headBytes = 256 << 10

var (
	jsonStart = regexp.MustCompile(`^\s*(\[\s*[{\]]|\{\s*["}])`)
	// jsonAfterRemark matches JSON below comments, or below the fence of a Markdown block.
	jsonAfterRemark = regexp.MustCompile(`^(\s*(//|/\*|#|\x60{3}).*\n)+\s*(\[\s*)?\{\s*"`)
	ldifStart       = regexp.MustCompile(`^(?i)(\s*#.*\n( .*\n)*)*\s*(version: *1\s|dn:)`)
)

func (f *parsedFile) detectFormat() error {
	if f.format == api.FormatExcel {
		return f.openWorkbook()
	}

	start, err := io.ReadAll(io.LimitReader(f.text(), headBytes))
	head := string(start)
	switch {
	case err != nil:
		return err
	case strings.TrimSpace(head) == "":
		return &Error{Reason: "the file is empty"}
	case jsonStart.MatchString(head) && isRealm(f.text()):
		f.format, err = api.FormatKeycloak, f.openKeycloak()
	case jsonStart.MatchString(head):
		return f.openJSONList()
	case jsonAfterRemark.MatchString(head):
		return &Error{Line: 1, Reason: "JSON can't have comments or other text around it: delete those lines"}
	case ldifStart.MatchString(head):
		f.format, err = api.FormatLDIF, f.openLDIF()
	case autheliaStart.MatchString(head):
		f.format, f.parse = api.FormatAuthelia, f.parseAuthelia
	case isHtpasswd(head):
		f.format, f.parse = api.FormatHtpasswd, parseHtpasswd
	default:
		f.format, err = api.FormatCSV, f.openCSV(head)
	}

	switch {
	case err != nil || f.format == api.FormatCSV || len(f.o.Columns) == 0:
		return err
	case f.format == api.FormatKeycloak || f.format == api.FormatHtpasswd:
		return &Error{
			Reason: "a file in the " + f.format + " format has no columns, so leave out the column mappings",
			Option: "columns",
		}
	}
	return checkChosenStatus(f.format, f.o.Columns)
}

const sourcePrefix = iam.FileSourcePrefix

var sourceForm = regexp.MustCompile(fmt.Sprintf(`^[A-Za-z0-9._-]{1,%d}$`, iam.MaxSourceName-len(sourcePrefix)))

// name sets the name of the import, from which the IDs of its rows are derived. A parser may have proposed a name in
// f.source, and recognize may replace it.
func (f *parsedFile) name() error {
	name := strings.TrimPrefix(f.o.Name, sourcePrefix)
	if f.o.Name != "" && !sourceForm.MatchString(name) {
		reason := fmt.Sprintf("the name of the import must be 1 to %d letters, digits, dots, underscores or hyphens", iam.MaxSourceName-len(sourcePrefix))
		return &Error{Reason: reason, Option: "name"}
	}

	base := strings.TrimSuffix(f.o.FileName[strings.LastIndexAny(f.o.FileName, `/\`)+1:], ".gz")
	base = strings.ToLower(cmp.Or(strings.TrimSuffix(base, path.Ext(base)), strings.TrimPrefix(base, ".")))
	name = cmp.Or(name, f.source, base)
	if name == "" {
		return &Error{Reason: "this import needs a name", Option: "name"}
	}

	f.source = sourceOf(name)
	return nil
}

func sourceOf(name string) string {
	if !sourceForm.MatchString(name) {
		words := strings.Join(notInSource.Split(name, -1), "-")
		sum := sha256.Sum256([]byte(name))
		name = strings.TrimLeft(fmt.Sprintf("%.30s-%x", strings.Trim(words, "-"), sum[:4]), "-")
	}
	return sourcePrefix + name
}

var notInSource = regexp.MustCompile(`[^A-Za-z0-9._]+`)
