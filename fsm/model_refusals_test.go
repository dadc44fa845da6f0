package fsm

import "testing"

func TestModelRefusedCommandChangesNothing(t *testing.T) {
	checkModel(t, modelRule{
		start: func(w *world) func(modelStep) {
			return func(s modelStep) {
				if s.response.Refusal == nil {
					return
				}
				w.reach("refusal")
				if diff := changed(w.behind.dump(), w.dump()); diff != "" {
					w.Fatalf("a refused %T has changed the state: %s", s.cmd, diff)
				}
			}
		},
		reaches: []string{"refusal"},
	})
}
