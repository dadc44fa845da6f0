package iam

// MembershipsNeedRules means that a provider's roles and groups go with the rule that gave them, and that an outdated
// answer of a provider gives none.
const MembershipsNeedRules VersionRule = 12

// KeysOutlastSignInChanges means that removing a client's redirect URI or grant type ends none of people's keys for it.
const KeysOutlastSignInChanges VersionRule = 12
