package engine

// callersRequestID returns X-Request-ID if it is harmless in a log, or else the ID of the caller's trace, or nil.
func callersRequestID(given, traceparent []byte) []byte {
	if isHarmlessID(given) {
		return given
	}
	return traceID(traceparent)
}

// validTraceparent returns the header without the fields of later versions, or nil if it is not valid.
func validTraceparent(header []byte) []byte {
	if traceID(header) == nil {
		return nil
	}
	return header[:traceparentLength]
}

const traceparentLength = 55

// traceID returns the trace ID of a W3C traceparent header, or nil if the header is not valid. The header has the form
// VERSION-TRACE-PARENT-FLAGS, and versions after 00 may append fields.
func traceID(header []byte) []byte {
	const length = traceparentLength
	if len(header) < length || header[2] != '-' || header[35] != '-' || header[52] != '-' {
		return nil
	}

	version, trace, parent, flags := header[:2], header[3:35], header[36:52], header[53:length]
	switch {
	case len(header) > length && (string(version) == "00" || header[length] != '-'):
		return nil
	case string(version) == "ff", string(trace) == "00000000000000000000000000000000", string(parent) == "0000000000000000":
		return nil
	case !isLowerHex(version), !isLowerHex(trace), !isLowerHex(parent), !isLowerHex(flags):
		return nil
	}
	return trace
}

// lowerHexDigits is a table because the processor cannot predict comparisons with random digits.
var lowerHexDigits = [256]bool{
	'0': true, '1': true, '2': true, '3': true, '4': true, '5': true, '6': true, '7': true,
	'8': true, '9': true, 'a': true, 'b': true, 'c': true, 'd': true, 'e': true, 'f': true,
}

func isLowerHex(text []byte) bool {
	for _, c := range text {
		if !lowerHexDigits[c] {
			return false
		}
	}
	return true
}
