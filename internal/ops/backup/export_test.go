package backup

import (
	"context"
	"time"
)

func init() { passphraseWork = 10 }

// Round does what Run does over and over.
func (k *Keeper) Round(ctx context.Context) time.Duration { return k.round(ctx) }

// ParseName reads the name of a scheduled backup.
var ParseName = parseName

// ParseKit reads the content of a decrypted kit.
var ParseKit = parseKit
