package iam

// FormsAreRedirected means that every node can show the outcome of a form after a redirect, and notes in the browser
// whose second step is open.
const FormsAreRedirected VersionRule = 12
