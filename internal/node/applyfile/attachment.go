package applyfile

import (
	"bytes"
	"encoding/base64"
	"reflect"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// maxAttachment limits the size of a logo or CA file, in bytes. A cluster accepts only half as much text, but the file
// may be saved as UTF-16.
const maxAttachment, attachmentLimit = 128 << 10, "64 KiB"

// isAttachment tells whether a field accepts {file: PATH} in place of its value.
func isAttachment(member string) bool {
	return member == "logo" || member == "authorities_pem" || member == "ca" || isMetadata(member)
}

func isMetadata(member string) bool { return member == "metadata" || member == "saml_metadata" }

// attachment reads a field that accepts {file: PATH}. A logo is an image, and goes into the configuration in Base64.
func (d *decoder) attachment(n *yaml.Node, member, path string, depth int) any {
	if n = d.enter(n, path, depth); n == nil {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		return d.value(n, reflect.TypeFor[string](), path, depth)
	}

	if len(n.Content) != 2 || n.Content[0].Value != "file" || n.Content[1].Kind != yaml.ScalarNode {
		if member == "logo" {
			return d.fail(n, path, "must be {file: PATH}, or the image as a Base64 string")
		}
		if isMetadata(member) {
			return d.fail(n, path, "must be {file: PATH}, or the metadata as a string")
		}
		return d.fail(n, path, "must be {file: PATH}, or the certificates as text in PEM format")
	}

	content, err := d.secrets.Attachment(n.Content[1].Value)
	switch {
	case err != nil:
		return d.fail(n, path, "refers to %s", unreadable(err, attachmentLimit))
	case len(bytes.TrimSpace(textfile.Decode(content))) == 0:
		return d.fail(n, path, "refers to a file that is empty")
	}

	d.budget -= min(d.budget, len(content))
	if member == "logo" {
		return base64.StdEncoding.EncodeToString(content)
	}

	if isMetadata(member) {
		return string(textfile.Decode(content))
	}

	text, err := certfile.AsPEM(content)
	if err != nil {
		return d.fail(n, path, "refers to a file that holds %s", err)
	}
	return text
}
