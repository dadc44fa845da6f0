package resource

import (
	"bytes"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"image/png"
	"io"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// maxLogoSide bounds the memory for decoding a logo, in pixels.
const maxLogoSide = 4096

// LookOf reads the look in a request.
func LookOf(r api.LookRequest) (iam.Look, error) {
	logo, err := base64.StdEncoding.DecodeString(r.Logo)
	if err != nil {
		return iam.Look{}, iam.Invalid("logo", "must be in Base64")
	}

	look := iam.Look{Logo: logo, Colour: r.Color}
	switch look.LogoType() {
	case ".png":
		return look, checkPNG(logo)
	case ".svg":
		return look, checkSVG(logo)
	}
	return look, nil // the command's check names the formats
}

func errDamagedLogo() error {
	return iam.Invalid("logo", "is damaged or cut short. Save the image again")
}

func checkPNG(logo []byte) error {
	size, err := png.DecodeConfig(bytes.NewReader(logo))
	if err == nil && max(size.Width, size.Height) > maxLogoSide {
		return iam.Invalid("logo", "must be at most %d pixels wide and high", maxLogoSide)
	}

	if _, err := png.Decode(bytes.NewReader(logo)); err != nil {
		return errDamagedLogo()
	}
	return nil
}

func checkSVG(logo []byte) error {
	decoder := xml.NewDecoder(bytes.NewReader(logo))
	decoder.Strict = false // drawing programs define entities
	decoder.CharsetReader = func(_ string, text io.Reader) (io.Reader, error) { return text, nil }

	for {
		if _, err := decoder.Token(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return errDamagedLogo()
		}
	}
}
