package iam

import "cmp"

// RobotsMark is the id under which the index of conditional members lists the robots.
var RobotsMark = DerivedID("index", "robots")

// NotForRobots is the reason in the refusal of a field that only people have.
const NotForRobots = "can't be set for a robot, which has only API keys"

// CheckRobot refuses a robot whose row has a way to sign in, or makes it a superuser. It accepts every person.
func (u *User) CheckRobot() error {
	if !u.Robot {
		return nil
	}

	return cmp.Or(
		when(u.Email != "", "email", NotForRobots),
		when(!Unusable(u.PasswordHash) && u.PasswordHash != "", "password", NotForRobots),
		when(u.MustChangePassword, "must_change_password", NotForRobots),
		when(u.DirectoryName != "", "userName", NotForRobots),
		when(u.OwningDirectory != "" || u.Ownership.Name != "" || u.OwnedByProvider(), "owner", NotForRobots),
		when(u.Superuser, "is_superuser", NotForRobots),
	)
}
