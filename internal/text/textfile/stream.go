package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Encoding is the character encoding of a file. It is never guessed, because the same bytes are Dvořák in Windows-1250
// and Dvoøák in Windows-1252.
type Encoding struct {
	Name     string
	IsMarked bool // the file names its encoding with a byte order mark

	codec encoding.Encoding
}

// UTF8 is the encoding of a file that has no byte order mark, unless somebody names another.
// It passes invalid bytes on, so that Check can tell them from a replacement character that the file really has.
var UTF8 = Encoding{Name: "utf-8", codec: encoding.Nop}

// Named returns the encoding of a name that browsers or IANA know, such as shift_jis. Both spell the number of a code
// page in several ways, so cp932 is ms932.
func Named(name string) (Encoding, bool) {
	name = strings.ToLower(name)
	number := strings.TrimPrefix(name, "cp")

	for _, spelling := range []string{name, "windows-" + number, "ms" + number} {
		codec, err := htmlindex.Get(spelling)
		if err != nil {
			codec, _ = ianaindex.IANA.Encoding(spelling) // nil if it is unknown
		}

		if name == "" || codec == unicode.UTF8 {
			return UTF8, true
		}
		if codec != nil {
			return Encoding{Name: name, codec: codec}, true
		}
	}
	return Encoding{Name: name}, false
}

// byteOrderMarks are the marks that unicode.BOMOverride obeys, by the names of their encodings.
var byteOrderMarks = map[string]string{"utf-8": "\xef\xbb\xbf", "utf-16le": "\xff\xfe", "utf-16be": "\xfe\xff"}

// UnlessMarked returns the encoding in which NewReader reads a file that begins with head.
func (e Encoding) UnlessMarked(head []byte) Encoding {
	for name, mark := range byteOrderMarks {
		if bytes.HasPrefix(head, []byte(mark)) {
			e.Name, e.IsMarked = name, true
		}
	}
	return e
}

// NewReader returns the text of a file in UTF-8, without a byte order mark, and with \n at the ends of lines.
func (e Encoding) NewReader(file io.Reader) io.Reader {
	return transform.NewReader(file, transform.Chain(unicode.BOMOverride(e.codec.NewDecoder()), &lineEnds{}))
}

// InvalidError names the first line of a file that is not text in the file's encoding.
type InvalidError struct{ Line int }

func (e *InvalidError) Error() string { return fmt.Sprintf("line %d is not valid text", e.Line) }

// Check reads a whole file. It returns an *InvalidError if the file has a NUL, or bytes that the encoding lacks.
func (e Encoding) Check(file io.Reader) error {
	text := bufio.NewReader(e.NewReader(file))
	replacesInvalidBytes := e.Name != UTF8.Name

	for line := 1; ; {
		c, size, err := text.ReadRune()
		isInvalid := c == utf8.RuneError && (size == 1 || replacesInvalidBytes)

		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case isInvalid || c == 0:
			return &InvalidError{line}
		case c == '\n':
			line++
		}
	}
}

// lineEnds turns \r\n and \r into \n, and drops the Ctrl-Z with which DOS ends a file.
type lineEnds struct{ afterReturn bool }

func (l *lineEnds) Reset() { l.afterReturn = false }

func (l *lineEnds) Transform(dst, src []byte, _ bool) (written, read int, err error) {
	for ; read < len(src); read++ {
		if written == len(dst) {
			return written, read, transform.ErrShortDst
		}

		b := src[read]
		drop := b == '\n' && l.afterReturn || b == 0x1a

		l.afterReturn = b == '\r'
		if l.afterReturn {
			b = '\n'
		}
		if !drop {
			dst[written] = b
			written++
		}
	}
	return written, read, nil
}
