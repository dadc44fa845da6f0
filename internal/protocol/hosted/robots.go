package hosted

import (
	"context"
	"math"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// PathRobot is the page on which an organization's administrators manage the keys of one of its robots.
const PathRobot = "/account/people/robot"

func addressOfRobot(robot iam.ID) string { return with(PathRobot, fieldColleague, robot.String()) }

// Robot is APIKeys for a robot of the administrator's organization. The state machine checks each change, because the
// origin names the organization as its agent.
func (s *Site) Robot(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	a, err := s.administratorOf(ctx, q, b)
	if err != nil {
		return nil, err
	}

	page := pages.APIKeys{Back: PathPeople}
	id, _ := iam.ParseID(q.value(fieldColleague)) // no user has the zero id
	if err := s.State.Read(func(r *store.Reader) error {
		robot, _ := r.User(id)
		if !robot.Robot || robot.Organization != a.organization.ID {
			return iam.NoSuch("robot")
		}

		actor := access.NewActor(s.moment(r), a.caller.By.Permissions)
		page.Robot = robot.Username
		page.Closed = access.MayActFor(actor, access.CreateUserKey, access.OfUser(robot)) != nil
		return nil
	}); err != nil {
		return nil, err
	}

	page.Form = pages.Form{Action: PathRobot, Hidden: []pages.Field{{Name: fieldColleague, Value: id.String()}}}
	return s.manageKeys(ctx, q, b, keyHolder{owner: id, origin: a.caller.Origin}, page)
}

func listedRobots(m access.Moment, organization iam.ID) (all []pages.ListedRobot) {
	if !m.State.HasRobots() {
		return nil
	}

	for _, id := range m.State.MembersOf(organization, iam.ID{}, math.MaxInt) {
		if !m.State.IsRobot(id) {
			continue
		}

		robot, _ := m.State.User(id)
		listed := pages.ListedRobot{Name: robot.Username, URL: addressOfRobot(id), Disabled: !robot.Active}
		for _, k := range access.APIKeysOf(m, id) {
			if end := k.ExpiresAt.Std(); !k.Rotated && (listed.NextExpiry.IsZero() || end.Before(listed.NextExpiry)) {
				listed.NextExpiry = end
			}
		}
		all = append(all, listed)
	}
	return all
}
