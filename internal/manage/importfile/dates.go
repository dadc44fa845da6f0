package importfile

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// OptionDateOrder is the Error.Option for Options.DateOrder.
const OptionDateOrder = "date_order"

func (f *parsedFile) checkDateOrder() error {
	f.o.DateOrder = strings.ToLower(f.o.DateOrder)

	switch f.o.DateOrder {
	case "", api.DateOrderMonthFirst, api.DateOrderDayFirst:
		return nil
	}

	return &Error{
		Reason: "the date order must be mdy, which reads 3/4/2031 as March 4, or dmy, which reads it as 3 April",
		Option: OptionDateOrder,
	}
}

// The reasons why a value is not a date. In a message, each follows the name of the field.
var (
	errNoDate = errors.New("is not a date that Keystone can read. " +
		"Write an existing day with a four-digit year, such as 2030-12-31 or 31 Dec 2030")
	errNoDateOrder = errors.New("is not a date that Keystone can read without guessing the order of day and month. " +
		"If the month comes first, add --date-order mdy, and otherwise --date-order dmy. " +
		"The console and the API have this option too")
	errOtherDateOrder = errors.New("is not a date in the order of day and month that you chose with --date-order. " +
		"Check that order, because the other rows may have been misread")
)

const ldapTime = "20060102150405Z0700"

var (
	// dateAndClock splits off a time of day with its zone.
	dateAndClock = regexp.MustCompile(`^(.+?)(?:T|,? | AT )(\d{1,2}:\d\d.*)$`)
	// dayAndMonth matches a date in which only the order tells the day from the month.
	dayAndMonth = regexp.MustCompile(`^\d{1,2} ?([/.-]) ?\d{1,2} ?[/.-] ?\d{4}$`)
	// datePart matches a word, or a number without the ending of an ordinal.
	datePart = regexp.MustCompile(`(\d+)(?:ST|ND|RD|TH)?|([^\d ,./-]+)`)
	// anyDate matches text that is meant as a date, valid or not. In the date column, it shows that the row's cells
	// have not shifted.
	anyDate = regexp.MustCompile(`^\d{1,4}[/.-]\d{1,2}[/.-]\d{1,4}\b|^\d{1,2}[ .-]+\pL{3,9}[ .-]+\d{2,4}\b`)
)

// unambiguousDays are the layouts of the days that cannot be misread, with spaces between their parts.
var unambiguousDays = []string{
	"2006 1 2", "2 Jan 2006", "2 January 2006", "Jan 2 2006", "January 2 2006", "2006 Jan 2", "2006 January 2",
}

var (
	// zeroDate matches what MySQL, Go, .NET, Unix and Excel write for a time that is not set.
	zeroDate = regexp.MustCompile(`^(0000-00-00|0001-01-01|1970-01-01|1899-12-3[01]|1900-01-00)` +
		`([ T]00:00(:00(\.0+)?)? ?(Z|UTC|\+00(:?00)?)?)?$`)
	// unixTime matches the seconds or milliseconds since 1970 of any day from 2001 on.
	unixTime = regexp.MustCompile(`^[1-9]\d{9}(\d{3})?$`)
)

// timeHeader matches the name of a column of times, such as activated_at.
var timeHeader = regexp.MustCompile(`(?i:[ _](at|on)|date|time|since)$|[a-z](At|On)$`)

// isSetTime is like isTime, but false for a zero date. It runs for each status, so it spares words the parser.
func isSetTime(text string) bool {
	return len(text) >= len("1.1.2000") && strings.ContainsAny(text, "0123456789") &&
		!zeroDate.MatchString(text) && isTime(text)
}

// isTime tells whether a text is a date in either order of day and month, or a Unix time.
func isTime(text string) bool {
	for _, order := range []string{api.DateOrderMonthFirst, api.DateOrderDayFirst} {
		if _, _, err := parseDate(text, order); err == nil {
			return true
		}
	}
	return unixTime.MatchString(text)
}

// dateCell is a date that was not parsed yet.
type dateCell struct {
	field, text string
	statusName  string // of its column in a table
}

// readDates parses the row's dates. It runs after the row was read, because it needs the file's date order.
func (r *row) readDates(order string, now time.Time) {
	isDisabledForGood := !r.user.Active
	for _, cell := range r.dates {
		switch cell.field {
		case fieldExpires:
			r.readExpiry(cell.text, order)
		case fieldBlockEnd, fieldValidFrom:
			r.readColumn(cell.statusName, func() { r.readBlockEnd(cell, order, now) })
		case fieldPasswordEnd:
			r.readPasswordEnd(cell, order, now)
		}
	}

	if isDisabledForGood || isNever(r.user.DisabledUntil) {
		r.user.DisabledUntil = time.Time{}
	}
}

// isNever recognizes what many programs write for "never": a date in the last year.
func isNever(at time.Time) bool { return at.Year() >= 9999 }

// readBlockEnd disables the user until a ban ends or their first day begins. A lock would keep their sessions, and a
// reset link lifts it.
func (r *row) readBlockEnd(cell dateCell, order string, now time.Time) {
	end, _ := r.readEnd(cell, order)
	if !end.After(now) {
		return
	}

	r.user.Active = false
	if end.After(r.user.DisabledUntil) {
		r.user.DisabledUntil = end
	}
}

func (r *row) readPasswordEnd(cell dateCell, order string, now time.Time) {
	// Windows has a column PasswordExpires that only says whether the password ever does.
	if _, isYesOrNo := iam.ReadYesOrNo(cell.text); isYesOrNo || strings.EqualFold(cell.text, "never") {
		return
	}

	end, isSet := r.readEnd(cell, order)
	switch earlier := r.user.PasswordExpiresAt; {
	case !isSet:
		return
	case !end.After(now):
		r.user.MustChangePassword = true
	case !isNever(end) && (earlier.IsZero() || end.Before(earlier)):
		r.user.PasswordExpiresAt = end
	}

	r.provided = append(r.provided, fieldMustChange)
}

// readEnd parses the time at which something ends. A date without a time includes the whole day, unless it is the
// first day of access.
func (r *row) readEnd(cell dateCell, order string) (end time.Time, isSet bool) {
	switch {
	case cell.text == "" || cell.text == "0" || zeroDate.MatchString(cell.text):
		return end, false
	case cell.text == "infinity":
		return time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), true
	case cell.text == "-infinity":
		return end, true
	case unixTime.MatchString(cell.text):
		seconds, _ := strconv.ParseInt(cell.text[:10], 10, 64) // the pattern has checked the digits
		return time.Unix(seconds, 0), true
	}

	end, hasClock, err := parseDate(cell.text, order)
	if err != nil {
		r.refuseDate(cell, err)
		return end, false
	}

	if !hasClock && cell.field != fieldValidFrom {
		end = end.AddDate(0, 0, 1)
	}
	return end, true
}

func (r *row) refuseDate(cell dateCell, err error) {
	err = reviewDateError(cell.text, err)
	r.hasOtherDateOrder = r.hasOtherDateOrder || errors.Is(err, errOtherDateOrder)
	r.refuse(cell.field, err.Error())
}

func (r *row) readExpiry(text, order string) {
	if text == "" || strings.EqualFold(text, "never") || text == "infinity" {
		return
	}

	if text == "-infinity" {
		r.expireAt(time.Unix(1, 0))
		return
	}

	at, hasClock, err := parseDate(text, order)
	if err != nil {
		isOnlyFault := (!r.unreadable || r.onlyExpiryUnreadable) && anyDate.MatchString(text)
		r.refuseDate(dateCell{field: fieldExpires, text: text}, err)
		r.onlyExpiryUnreadable = isOnlyFault

		return
	}

	if isNever(at) {
		return
	}

	// A date without a time includes the whole day.
	if !hasClock {
		at = at.AddDate(0, 0, 1)
	}

	r.expireAt(at)
}

// parseDate reads a day after 1 January 1970, which a time may follow. A time without a zone is in UTC.
func parseDate(text, order string) (at time.Time, hasClock bool, err error) {
	if at, err := time.Parse(ldapTime, text); err == nil && at.Unix() > 0 {
		return at, true, nil
	}

	day := strings.ToUpper(strings.Join(strings.Fields(text), " "))
	clock := ""
	if parts := dateAndClock.FindStringSubmatch(day); parts != nil {
		day, clock = parts[1], parts[2]
	}

	if at, err = parseDay(day, order); err != nil {
		return at, false, err
	}

	if clock != "" {
		at, err = atClock(at, clock)
	}

	if err != nil || at.Unix() <= 0 {
		return at, false, errNoDate
	}

	return at, clock != "", nil
}

func parseDay(text, order string) (time.Time, error) {
	layouts := unambiguousDays
	failure := errNoDate

	if numbers := dayAndMonth.FindStringSubmatch(text); numbers != nil {
		switch hasDots := numbers[1] == "."; {
		case order == api.DateOrderMonthFirst:
			layouts, failure = []string{"1 2 2006"}, errOtherDateOrder
		case order == api.DateOrderDayFirst:
			layouts, failure = []string{"2 1 2006"}, errOtherDateOrder
		case hasDots: // The countries that write dots put the day first.
			layouts = []string{"2 1 2006"}
		default:
			return time.Time{}, errNoDateOrder
		}
	}

	parts := partsOfDay(text)
	for _, layout := range layouts {
		for _, weekday := range []string{"", "Mon ", "Monday "} {
			if day, err := time.Parse(weekday+layout, parts); err == nil {
				return day, nil
			}
		}
	}

	return time.Time{}, failure
}

// partsOfDay puts one space between the parts of a day, whatever separates them.
func partsOfDay(text string) string {
	var parts []string
	for _, match := range datePart.FindAllStringSubmatch(text, -1) {
		part := match[1] + match[2]
		if part == "SEPT" {
			part = "SEP"
		}

		parts = append(parts, part)
	}

	return strings.Join(parts, " ")
}

// atClock combines a day with a time of day. It refuses the names of local zones, because a name such as CST has
// several meanings.
func atClock(day time.Time, clock string) (time.Time, error) {
	text := day.Format(time.DateOnly) + " " + strings.ReplaceAll(clock, " ", "")

	for _, hours := range []string{"15:04:05", "15:04", "3:04:05PM", "3:04PM"} {
		for _, zone := range []string{"", "Z07:00", "Z0700", "Z07", "Z07:00:00", "UTC", "GMT"} {
			if at, err := time.Parse(time.DateOnly+" "+hours+zone, text); err == nil {
				return at, nil
			}
		}
	}

	return day, errNoDate
}
