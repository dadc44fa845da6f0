package iam

// OutsidersHaveOwnAudience means that every node understands the audiences of ToOutsiderAudiences.
const OutsidersHaveOwnAudience VersionRule = 12

// AccountsFollowMemberships means that extending a visitor's membership extends the account that ends with it.
const AccountsFollowMemberships VersionRule = 12
