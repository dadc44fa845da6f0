package pages

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
)

// Packed is a page on its way from the request that made it to the request that shows it.
type Packed struct {
	Kind   string
	Fields map[string]json.RawMessage
}

// packable has a value of each kind of page.
var packable = []Page{
	APIKeys{},
	Account{},
	Activity{},
	Applications{},
	AskForAccess{},
	ChangePassword{},
	ChooseAccount{},
	ConfirmGroupDeletion{},
	ConfirmTask{},
	Consent{},
	CorrectPerson{},
	Data{},
	Denied{},
	DeviceCode{},
	DeviceDone{},
	DevicePasswords{},
	Done{},
	ExpiredInvitation{},
	Factor{},
	Forgot{},
	FormPost{},
	InvitationCode{},
	InvitePerson{},
	Join{},
	ManagedGroup{},
	ManagedGroups{},
	ManagedPerson{},
	NeedsHTTPS{},
	Notice{},
	NotConnected{},
	PasswordLink{},
	People{},
	Problem{},
	Profile{},
	RecoveryCodes{},
	Register{},
	ReplacePassword{},
	Reset{},
	RootCertificate{},
	SSH{},
	SetUpCodes{},
	SetUpFactor{},
	Setup{},
	SetupCode{},
	SharedComputer{},
	SignIn{},
	SignOut{},
	SignedOut{},
	Sites{},
	Slip{},
	VerifyEmail{},
	Welcome{},
	WiFi{},
}

func kindOf(p Page) string { return reflect.TypeOf(p).Name() }

// Pack takes a page apart.
func Pack(p Page) (Packed, error) {
	packed := Packed{Kind: kindOf(p)}
	text, err := json.Marshal(p)
	if err != nil {
		return packed, err
	}

	err = json.Unmarshal(text, &packed.Fields)
	return packed, err
}

// smallField is the size of the longest new key or password, with room to spare.
const smallField = 160

// DropLargest leaves out the largest field, such as a list. It is false if only the faults and small fields are left.
func (k Packed) DropLargest() bool {
	largest, size := "", smallField
	for name, value := range k.Fields {
		if name != "Faults" && len(value) > size {
			largest, size = name, len(value)
		}
	}

	delete(k.Fields, largest)
	return largest != ""
}

// Unpack puts the page together.
func (k Packed) Unpack() (Page, bool) {
	i := slices.IndexFunc(packable, func(p Page) bool { return kindOf(p) == k.Kind })
	text, err := json.Marshal(k.Fields)
	if i < 0 || err != nil {
		return nil, false
	}

	page := reflect.New(reflect.TypeOf(packable[i]))
	if err := json.Unmarshal(text, page.Interface()); err != nil {
		return nil, false
	}
	return page.Elem().Interface().(Page), true
}

// UnpackOver is Unpack with the dropped fields of a fresh page. It is false if that page is of another kind.
func (k Packed) UnpackOver(fresh Page) (Page, bool) {
	whole, err := Pack(fresh)
	if err != nil || whole.Kind != k.Kind {
		return nil, false
	}

	maps.Copy(whole.Fields, k.Fields)
	return whole.Unpack()
}

// WithFaults returns the page with these faults, if it can show any.
func WithFaults(p Page, faults ...Fault) Page {
	page := reflect.New(reflect.TypeOf(p)).Elem()
	page.Set(reflect.ValueOf(p))
	if field := page.FieldByName("Faults"); field.IsValid() {
		field.Set(reflect.ValueOf(faults))
	}
	return page.Interface().(Page)
}
