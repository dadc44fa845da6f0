package breaks

import "slices"

func stoppedWebhooksAreFindings(c Cluster) *Break {
	b := Break{
		Code:   "stopped_webhooks_are_findings",
		Change: "A webhook whose receiver has answered with status 410 is a finding, and rings at /health/attention.",
		Step:   "Resume or delete these webhooks.",
	}

	for _, stream := range c.State.Streams() {
		if stream.IsPausedByReceiver() {
			b.Concerns = append(b.Concerns, stream.ID.String())
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
