package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A robot is a user that has only API keys. Production runs on them, so whatever can be undone only pauses a key:
// AdmitAPIKey refuses it for as long as the cause lasts.

// endsRobotKeys are the events that end a robot's keys for good. So does a move to another organization.
const endsRobotKeys = LockedDown | Offboarded | UserDeleted

// KeyOutlasts tells whether a key stays after an event that ends the keys of people.
func KeyOutlasts(r *store.Reader, k iam.APIKey, event CredentialEvent) bool {
	return event&endsRobotKeys == 0 && r.IsRobot(k.Owner)
}

// robotKeyEnded tells whether the API of a robot's key was deleted or locked down after the key was made.
func robotKeyEnded(r *store.Reader, k iam.APIKey) bool {
	api, exists := r.ClientByClientID(k.ClientID)
	if api.Fed { // a site can't tell whether its center has locked an API down, or only disabled it
		return k.Index < KeysValidFrom(r, &api)
	}
	return !exists || k.Index < r.RuleMarks(api.ID).RobotKeys
}

// actionsOnPeople are the actions that mean nothing for a robot.
var actionsOnPeople = []Action{
	ChangeEmail, ChangeOwner, ChangeSuperuser, EndSessions, WithdrawConsent, SetPassword, CreateSetupLink,
	RevokeSetupLink, CreateSetupCode, RemoveFactors, CreateOneTimeCode, ChangeUserPosix, LiftOutsiderMark,
}

func isOnlyForPeople(action Action, t Target) *obstacle {
	if !t.user.Robot || !slices.Contains(actionsOnPeople, action) {
		return nil
	}

	o := &obstacle{code: iam.Conflict, because: "the account is a robot, which has only API keys"}
	switch action {
	case EndSessions:
		o.remedy = "To end a key, run: keystone api-key revoke KEY_ID"
	case LiftOutsiderMark:
		o.because = "a robot is always an outsider"
		o.remedy = "Have the API admit one of the robot's roles or groups instead."
	default:
		o.remedy = "Create another account for a person."
	}
	return o
}

// CheckRobotRows refuses a command that gives a robot what only people have, whoever has proposed it. r is the state
// after the command.
func CheckRobotRows(r *store.Reader, changes []store.Change) error {
	if !r.HasRobots() {
		return nil
	}

	for _, c := range changes {
		if c.Deleted {
			continue
		}

		if u, isUser := c.Row.(iam.User); isUser && u.Robot {
			u, _ = r.User(u.ID) // a command may write a row several times
			if err := u.CheckRobot(); err != nil {
				return err
			}
		} else if owners, refusal := mustBePeople(c.Row); slices.ContainsFunc(owners, r.IsRobot) {
			return iam.Errorf(iam.Conflict, "A robot has only API keys, so it can't %s.", refusal)
		}
	}
	return nil
}

// mustBePeople returns the users in a row who must not be robots, and what the row would let them do.
func mustBePeople(row any) (users []iam.ID, what string) {
	switch row := row.(type) {
	case iam.Factor:
		return []iam.ID{row.User}, "have a second factor"
	case iam.Link:
		return []iam.ID{row.User}, "sign in through an identity provider"
	case iam.EmailToken:
		return []iam.ID{row.User}, "get a link or a code"
	case iam.SSHKey:
		return []iam.ID{row.User}, "have an SSH key"
	case iam.PosixIdentity:
		return []iam.ID{row.Owner}, "have an account on Linux hosts"
	case iam.Organization:
		return row.Admins, "administer an organization"
	case iam.APIKey:
		if row.Type() != iam.TypeAPIKey {
			return []iam.ID{row.Owner}, "have a device password or an SSH certificate"
		}
	}
	return nil, ""
}
