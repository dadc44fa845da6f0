package doctor

// askNodesAhead sends the questions for all nodes at once. One after the other, each would wait for a silent node, and
// the doctor would time out just when it is needed.
func (l *Local) askNodesAhead() {
	askAhead(&l.ReconnectingCallers)
	askAhead(&l.Hashing)
	askAhead(&l.RefusingProviders)
	askAhead(&l.CutHeaders)
	askAhead(&l.MailTroubles)
	askAhead(&l.MetricsAccess)
}

// askAhead starts a question, and makes its later calls wait for that answer.
func askAhead[T any](question *func() T) {
	ask := *question
	if ask == nil {
		return
	}

	var answer T
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		answer = ask()
	}()

	*question = func() T {
		<-answered
		return answer
	}
}
