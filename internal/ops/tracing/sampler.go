package tracing

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
)

// sampler decides as the SDK's standard samplers do. Those need a context and so allocate, which a token check must not.
type sampler struct {
	followsParent bool
	below         uint64 // a trace is sampled if the 63 bits of its ID that the SDK uses are less
}

func (s Settings) sampler() (sampler, error) {
	name := cmp.Or(s.word("OTEL_TRACES_SAMPLER"), "parentbased_always_on")
	name, followsParent := strings.CutPrefix(name, "parentbased_")

	switch name {
	case "always_on":
		return sampler{followsParent, 1 << 63}, nil
	case "always_off":
		return sampler{followsParent, 0}, nil
	case "traceidratio":
		ratio, err := strconv.ParseFloat(cmp.Or(s.word("OTEL_TRACES_SAMPLER_ARG"), "1"), 64)
		if err == nil && ratio >= 0 && ratio <= 1 {
			return sampler{followsParent, uint64(ratio * (1 << 63))}, nil
		}
		return sampler{}, errors.New("OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1")
	}
	return sampler{}, errors.New(
		"OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, with or without the prefix parentbased_")
}

// samples reads a valid header of the form 00-TRACE-PARENT-FLAGS, or nil.
func (s sampler) samples(traceparent []byte) bool {
	if traceparent == nil {
		return rand.Uint64()>>1 < s.below //nolint:gosec // nothing is gained by guessing which request is traced
	}

	var decoded [8]byte
	if s.followsParent {
		_, _ = hex.Decode(decoded[:], traceparent[53:55])
		return decoded[0]&1 == 1
	}

	_, _ = hex.Decode(decoded[:], traceparent[19:35])
	return binary.BigEndian.Uint64(decoded[:])>>1 < s.below
}
