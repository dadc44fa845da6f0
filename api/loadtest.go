package api

// LoadTestHeader carries the pass of a load test.
const LoadTestHeader = "Keystone-Load-Test"

// LoadTestRequest asks for a pass that exempts a load test from the rate limits.
type LoadTestRequest struct {
	Seconds int64 `json:"seconds"` // how long the pass lasts at most, 1 to 86400
}

// LoadTest is an exemption from the rate limits.
type LoadTest struct {
	Pass string `json:"pass"` // The pass. Send it in the header Keystone-Load-Test.
}
