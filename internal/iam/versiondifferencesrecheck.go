package iam

// RefreshesShowGroups means that a provider remembers whether it has listed groups in a refresh.
const RefreshesShowGroups VersionRule = 12

// LapsingKeysAreAnnounced means that an account remembers when its holder was told that their keys will stop.
const LapsingKeysAreAnnounced VersionRule = 12
