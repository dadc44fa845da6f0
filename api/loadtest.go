package api

// LoadTestHeader carries the pass of a load test.
const LoadTestHeader = "Keystone-Load-Test"

// LoadTestRequest creates a pass that exempts a load test from the rate limits.
type LoadTestRequest struct {
	Seconds int64 `json:"seconds"` // How many seconds the load test is exempt from the rate limits, from 1 to 86400.
}

// LoadTest is a pass that exempts a load test from the rate limits.
type LoadTest struct {
	Pass string `json:"pass"` // The pass that exempts requests from the rate limits. Send it in the header Keystone-Load-Test.
}
