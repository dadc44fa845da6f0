package store

import (
	"bytes"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

const robotsIndex = "users_by_condition"

// HasRobots tells whether any user is a robot.
func (r *Reader) HasRobots() bool {
	return len(r.idsUnder(robotsIndex, iam.RobotsMark, iam.ID{}, 1)) > 0
}

// IsRobot tells whether the user with that id is a robot. It decodes no row.
func (r *Reader) IsRobot(id iam.ID) bool {
	return r.bucket(robotsIndex).get(pair(iam.RobotsMark, id)) != nil
}

// Robots returns the ids of all robots, in order.
func (r *Reader) Robots() []iam.ID {
	return r.idsUnder(robotsIndex, iam.RobotsMark, iam.ID{}, math.MaxInt)
}

// PeopleCount is how many users are no robots.
func (r *Reader) PeopleCount() int {
	count := r.UserCount()
	c := r.bucket(robotsIndex).cursor()
	for k, _ := c.Seek(iam.RobotsMark[:]); bytes.HasPrefix(k, iam.RobotsMark[:]); k, _ = c.Next() {
		count--
	}
	return count
}

// PeopleAt returns up to most users who are no robots, in the order of ids, after skipping so many of them.
func (r *Reader) PeopleAt(skipped, most int) (page []iam.User) {
	robots := r.Robots()
	c := r.bucket(users.bucket).cursor()
	for k, _ := c.First(); k != nil && len(page) < most; k, _ = c.Next() {
		switch {
		case len(robots) > 0 && robots[0] == iam.ID(k):
			robots = robots[1:]
		case skipped > 0:
			skipped--
		default:
			u, _ := users.get(r, k)
			page = append(page, u)
		}
	}
	return page
}

// WithoutRobots removes the robots from a list of users.
func (r *Reader) WithoutRobots(ids []iam.ID) []iam.ID {
	if !r.HasRobots() {
		return ids
	}
	return slices.DeleteFunc(ids, r.IsRobot)
}
