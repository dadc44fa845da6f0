// Package textfile reads text that people and other programs wrote. Editors and shells on Windows save it with a byte order
// mark or as UTF-16, which would become part of a password, or hide the first certificate of a file from crypto/x509.
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Largest is the size limit of a file, in bytes. A larger file must have been named by mistake.
const Largest = 16 << 20

// Read returns the text of a file as Decode does. The error names the file.
func Read(path string) ([]byte, error) {
	text, err := ReadBytes(path, Largest)
	if err != nil {
		return nil, err
	}
	return Decode(text), nil
}

// ReadFilledBytes is like ReadBytes, but refuses an empty or blank file. A failed download leaves an empty file behind.
func ReadFilledBytes(path string, limit int) ([]byte, error) {
	data, err := ReadBytes(path, limit)
	if err == nil && len(bytes.TrimSpace(Decode(data))) == 0 {
		return nil, fmt.Errorf("%s is empty", path)
	}
	return data, err
}

// ReadBytes returns a file unchanged, or refuses it as ReadLimited does.
func ReadBytes(path string, limit int) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return ReadLimited(file, path, limit)
}

// ReadLimited reads r to its end. If r has more than limit bytes, it returns an error that contains name. The limit
// must be a multiple of 1 KiB.
func ReadLimited(r io.Reader, name string, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) <= limit:
		return data, nil
	case limit%(1<<20) == 0:
		return nil, TooLargeError(fmt.Sprintf("%s is larger than %d MiB", name, limit>>20))
	}
	return nil, TooLargeError(fmt.Sprintf("%s is larger than %d KiB", name, limit>>10))
}

// Decode removes the byte order mark of a text, and converts UTF-16 to UTF-8. A text without a mark stays as it is.
func Decode(text []byte) []byte {
	decoded, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if err != nil {
		return text
	}
	return decoded
}

// NewReader is like Decode, for a text of any size.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// TooLargeError is the refusal of a file that exceeds its limit.
type TooLargeError string

// Error implements error.
func (e TooLargeError) Error() string { return string(e) }
