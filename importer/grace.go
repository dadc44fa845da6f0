package importer

import (
	"context"
	"time"
)

// grace is how long a request in flight may still take after an import or export is stopped.
const grace = 5 * time.Second

// withGrace returns a context that outlasts ctx by grace, so that a stop does not lose the response to a write.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	patient, cancel := context.WithCancel(context.WithoutCancel(ctx))
	forget := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })

	return patient, func() {
		forget()
		cancel()
	}
}
