package iam

import "maps"

// NarrowedTo returns the profile without the phone number and the attributes that wanted has changed or removed. The
// only value that it copies from wanted is a more restricted shell.
func (p Profile) NarrowedTo(wanted Profile) Profile {
	if p.Phone != wanted.Phone {
		p.Phone = ""
	}
	p.PhoneVerified = p.PhoneVerified && wanted.PhoneVerified && p.Phone != ""

	kept := maps.Clone(p.Attributes)
	maps.DeleteFunc(kept, func(name, value string) bool { return wanted.Attributes[name] != value })
	for _, name := range []string{ShellAttribute, DirectoryShellAttribute} {
		if shell := stricterShell(p.Attributes[name], wanted.Attributes[name]); shell != "" {
			kept = MergeAttributes(kept, map[string]string{name: shell})
		}
	}
	p.ChangeProfile(ProfileChange{Attributes: &kept})
	return p
}
