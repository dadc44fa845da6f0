package login

import (
	"cmp"
	"context"
	"errors"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// causesOfAdmission are for the refusals of a sign-in that come without a cause. Wrong passwords and codes are recorded where they are
// checked.
var causesOfAdmission = map[iam.Code]iam.Cause{
	iam.AccessDenied:  iam.CauseNotAssigned,
	iam.InvalidClient: iam.CauseClientDisabled,
	iam.InvalidGrant:  iam.CauseProofOutdated,
}

// authenticateWithoutSession is Authenticate for protocols that only need a yes or a no. They have no audit code of their own, so
// every refusal is recorded here.
func (s *Service) authenticateWithoutSession(ctx context.Context, a Attempt) (access.Subject, error) {
	d := cmp.Or(a.Origin.Diagnosis, new(iam.Diagnosis))
	d.SigningIn(a.Name)
	a.Origin.Diagnosis, a.Origin.RequestID = d, iam.ID{} // a repeated request must not get a stored yes
	client, err := s.checkApplication(ctx, a)
	var subject access.Subject
	if err == nil && client.Protocol != "" {
		subject, err = s.authenticateByProtocol(ctx, a, client)
	} else if err == nil {
		a.Open = func(ctx context.Context, user iam.ID, proofs []fsm.Proof) error {
			return s.admitWithoutSession(ctx, a, &fsm.RecordSignIn{User: user, Proofs: proofs, Client: a.Client})
		}
		subject, err = s.authenticateThrottled(ctx, a)
	}

	if iam.IsBusy(err) { // nobody has failed, and audit entries would add to the load
		if client != nil && client.Protocol == iam.ProtocolRADIUS { // which sends no refusal that could be delayed
			s.busy.count.Add(1)
			return subject, err
		}
		return subject, s.busy.pace(ctx, err)
	}

	if err != nil && !d.Recorded && (!a.CanAskForCode || ChallengeOf(err, client) == "") { // see demandCode
		user := cmp.Or(d.User, s.Whose(s.MeantName(a.Name)))
		s.refused(a.Origin, user, iam.CodeOf(err), s.preferMissingAssignment(causeWithoutSession(err, client), user, client))
	}
	return subject, err
}

// causeWithoutSession says why a sign-in was refused. A client that accepts device passwords never asks for a second factor, so a user
// who has a second factor needs a device password there.
func causeWithoutSession(err error, client *iam.Client) iam.Cause {
	code := iam.CodeOf(err)
	var needed *SecondFactorNeeded
	if code == iam.SecondFactorRequired && errors.As(err, &needed) && client.TakesDevicePasswords() {
		return iam.CauseDevicePasswordRequired
	}
	return cmp.Or(iam.CauseOf(err), causesOfAdmission[code], iam.Cause(code))
}

// preferMissingAssignment replaces a cause that asks for another credential if the application would refuse the user with any credential.
// Otherwise an administrator would set up a second factor or a device password in vain.
func (s *Service) preferMissingAssignment(cause iam.Cause, user iam.ID, client *iam.Client) iam.Cause {
	switch cause {
	case iam.CauseSecondFactorRequired, iam.CauseSecondFactorUnset, iam.CauseDevicePasswordRequired, iam.CauseCodeRequired:
	default:
		return cause
	}

	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		if u, exists := r.User(user); exists && access.AdmitToClient(r, u, client, access.Strength{}) == access.NotAssigned {
			cause = iam.CauseNotAssigned
		}
		return nil
	})
	return cause
}

// checkApplication refuses an application that does not exist, or an address that it does not allow, before a password is hashed.
func (s *Service) checkApplication(ctx context.Context, a Attempt) (*iam.Client, error) {
	if a.Client == "" {
		return new(iam.Client), nil
	}

	at := s.State.Stamp(s.Now())
	client, known := s.bursts.clients.Get(at, a.Client)
	if !known {
		row, exists, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Client, bool) { return r.ClientByClientID(a.Client) })
		if err != nil || !exists {
			return nil, cmp.Or(err, access.ClientDisabled.Refusal(iam.User{}))
		}
		client = &row
		s.bursts.clients.Put(at, a.Client, client)
	}

	a.Origin.Diagnosis.At(client.ClientID)
	if !client.AllowsAddress(a.address()) {
		return nil, iam.Errorf(iam.Forbidden, "The application does not allow sign-ins from this address.").Because(iam.CauseClientAddress)
	}
	return client, nil
}

// admitWithoutSession admits a user whose proofs were right. It waits for the log only to spend a code or to replace a weak hash.
func (s *Service) admitWithoutSession(ctx context.Context, a Attempt, signIn *fsm.RecordSignIn) error {
	if len(signIn.Proofs) > 1 || signIn.Proofs[0].Rehashed != "" {
		a.Origin.Actor = signIn.User.String()
		_, err := s.State.Propose(ctx, a.Origin, signIn)
		return err
	}

	user, err := s.admitByFirstProof(ctx, signIn)
	if err == nil {
		err = s.recordSignIn(a, user.ID, iam.ID{})
	}
	if err != nil {
		return err
	}
	return s.forgivePassword(a, user)
}

// admitByFirstProof decides on this node what the command would decide. A lease only guarantees that revocations have arrived, so the
// node catches up first: a second factor or a membership may have been added a moment ago.
func (s *Service) admitByFirstProof(ctx context.Context, signIn *fsm.RecordSignIn) (user iam.User, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		user, _ = r.User(signIn.User)
		return signIn.CheckFirstProof(access.Moment{State: r, Now: s.Now()}, user)
	})
	return user, err
}
