package iam

import (
	"slices"
	"strconv"
	"strings"
)

var (
	yesWords = strings.Fields("true yes y t 1 x on ✓ ja j wahr oui vrai sí si verdadero sim vero waar да истина")
	noWords  = strings.Fields("false no n f 0 off nein falsch non faux falso não nee onwaar нет ложь")
)

// WithheldValue stands in for an attribute's value that an import could not take. No number or boolean claim can read
// it, so the claim has no value. Without the attribute, the claim would have its default.
const WithheldValue = "withheld"

// ReadYesOrNo reads a word as spreadsheets and databases write it, in any case. The audit log depends on the result, so
// a new word needs a VersionRule.
func ReadYesOrNo(text string) (yes, ok bool) {
	word := Fold(text)
	yes = slices.Contains(yesWords, word)
	return yes, yes || slices.Contains(noWords, word)
}

// Read returns a person's value as the claim has it, or false if the value does not fit the claim's type. Only the
// numbers of an API can have decimal places.
func (c Claim) Read(value string, isOfAPI bool) (_ string, ok bool) {
	switch c.Type {
	case ClaimBoolean:
		yes, ok := ReadYesOrNo(value)
		return strconv.FormatBool(yes), ok
	case ClaimNumber:
		return value, c.Takes(value) || (isOfAPI && decimalForm.MatchString(value))
	}
	return value, value != ""
}

// TypedClaim is a client's claim that reads a user attribute as a number or a boolean.
type TypedClaim struct {
	Claim
	Attribute string
	ClientID  string
	IsOfAPI   bool
}

// TypedClaimsOf returns the claims of these clients that can fail to read an attribute.
func TypedClaimsOf(clients []Client) (typed []TypedClaim) {
	for i := range clients {
		for _, c := range clients[i].Claims {
			if name, isAttribute := strings.CutPrefix(c.From, AttributeSource); isAttribute && c.isNumberOrBoolean() {
				typed = append(typed, TypedClaim{c, name, clients[i].ClientID, clients[i].IsAPI()})
			}
		}
	}
	return typed
}

// CannotRead tells whether a value of the attribute leaves the claim without a value. An empty value is a missing one,
// which gives the default.
func (c TypedClaim) CannotRead(value string) bool {
	_, ok := c.Read(value, c.IsOfAPI)
	return !ok && value != ""
}

// Title names the claim in a message.
func (c TypedClaim) Title() string { return "the claim " + c.Name + " of the client " + c.ClientID }

// Needs describes the values that the claim can read.
func (c TypedClaim) Needs() string {
	switch {
	case c.Type == ClaimBoolean:
		return "yes or no"
	case c.IsOfAPI:
		return "a number such as 1000 or 2500.5"
	}
	return "a whole number such as 1000"
}
