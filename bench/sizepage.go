package bench

import "fmt"

// Table returns the steps by load as rows of text, with a header. Each operation has its answers per second and its p99 latency.
func (z *Sizing) Table() (header []string, rows [][]string) {
	header = []string{"load"}
	for _, k := range z.Demand.kinds() {
		header = append(header, k.noun+"/s", "p99")
	}

	for i, s := range z.tableSteps() {
		row, lost, result := []string{percent(s.Factor)}, uint64(0), "ok"
		if i == len(z.ByLoad()) {
			row[0] += ", one node down"
		}

		for _, o := range s.Operations {
			row = append(row, FormatRate(o.PerSecond), FormatLatency(float64(o.Latency.P99)))
			lost += o.lost()
		}

		if !s.held() {
			result = "failed"
		}

		rows = append(rows, append(row, number(float64(lost)), result))
	}
	return append(header, "errors", "result"), rows
}

func (z *Sizing) tableSteps() []Step {
	if z.Failover != nil && z.Failover.After != nil {
		return append(z.ByLoad(), *z.Failover.After)
	}
	return z.ByLoad()
}

// explainTable says why the table of steps can differ from the verdict, and from the list of errors.
func (z *Sizing) explainTable() string {
	text := "The verdict names the rates that were sent. This table counts the answers that arrived before each step ended, " +
		"so the rate of a slow operation can be a little lower."
	if len(z.ByLoad()) < len(z.Steps) {
		text += " A failed step was repeated, to rule out a short stall. The table shows the second try. " +
			"Any list of errors below covers both tries."
	}
	return text
}

func (z *Sizing) chart() Chart {
	c := Chart{
		Title:  "Latency against load",
		X:      "load (100 % is your load)",
		Y:      "p99 latency",
		LogY:   true,
		LabelX: percent,
		LabelY: Microseconds,
	}

	low, high := float64(longestMicroseconds), 1.0
	for _, k := range z.Demand.kinds() {
		line := Line{Name: k.noun}
		for _, s := range z.ByLoad() {
			if p99 := float64(s.operation(k.operation).Latency.P99); p99 > 0 {
				line.Points = append(line.Points, [2]float64{s.Factor, p99})
				low, high = min(low, p99), max(high, p99)
			}
		}

		c.Lines = append(c.Lines, line)
	}

	if z.Capacity > 0 {
		c.Lines = append(c.Lines, Line{
			Name:   "highest load handled",
			Points: [][2]float64{{z.Capacity, low}, {z.Capacity, high}},
		})
	}
	return c
}

// method says how the steps were judged.
func (z *Sizing) method(p Plan) string {
	return fmt.Sprintf("Each step sent requests on a fixed schedule for %s. A step failed if the cluster fell behind, if too many requests failed, "+
		"or if the p99 latency was above %s for sign-ins or above %s for other requests.", length(p.Duration),
		Microseconds(float64(z.Demand.MaxLoginP99.Microseconds())), Microseconds(float64(z.Demand.MaxP99.Microseconds())))
}

// write begins the page with the verdict, the chart and the steps.
func (z *Sizing) write(m *markup) {
	class := "warning"
	if z.Verdict == Enough {
		class = "good"
	}

	m.put("<section class=\"verdict %s\">\n<h2>Verdict: <strong>%s</strong></h2>\n<dl>\n", class, z.Headline())
	for _, f := range z.Findings() {
		m.put("<dt>%s</dt><dd>%s</dd>\n", f[0], f[1])
	}

	m.WriteString("</dl>\n</section>\n")
	if len(z.Steps) == 0 {
		return
	}

	m.WriteString("<figure>" + z.chart().SVG() + "</figure>\n")
	if z.Failover != nil && len(z.Failover.Series) > 0 {
		m.WriteString("<figure>" + z.Failover.chart().SVG() + "</figure>\n")
	}

	m.put(`<h2>Steps</h2><div class="scroll" role="region" aria-label="Steps" tabindex="0"><table><thead><tr>`)
	header, rows := z.Table()
	for _, name := range header {
		m.put(`<th scope="col">%s</th>`, name)
	}

	m.put("</tr></thead>\n<tbody>\n")
	for i, s := range z.tableSteps() {
		m.put("<tr"+bad(!s.held())+` title="%s"><th scope="row">%s</th>`, s.Result(), rows[i][0])
		for _, text := range rows[i][1:] {
			m.put("<td>%s</td>", text)
		}
		m.put("</tr>\n")
	}

	m.put("</tbody></table></div>\n")
	m.put("<p class=\"soft\">%s</p>\n", z.explainTable())
	m.put("<h2>Method</h2>\n")
}
