package doctor

import "github.com/keystone-auth/keystone/internal/iam"

const tracesNotExported code = "traces_not_exported"

var tracesNotExportedText = text{
	tracesNotExported, advice, "%d {node has|nodes have} an OpenTelemetry endpoint, but can't export traces.",
	"Start the collector, or correct the variable and restart the node. To do without traces, set OTEL_SDK_DISABLED=true.",
	"", "reference/traces.html#export-traces",
}

func (e *examination) checkTraces() {
	if e.local.TraceProblems != nil {
		e.reportEach(tracesNotExported, iam.ScopeReadCluster, e.local.TraceProblems())
	}
}
