package node

import (
	"context"

	"github.com/keystone-auth/keystone/cluster"
)

const mailTroublePath = "/mail/trouble"

func (n *Node) offerMailTrouble() { cluster.Offer(n.cluster, mailTroublePath, n.mailTroubleHere) }

func (n *Node) mailTroubleHere(context.Context, struct{}) ([]string, error) {
	if trouble := n.mailer.Trouble(); trouble != "" {
		return []string{n.config.Name + ": " + trouble}, nil
	}
	return nil, nil
}

// mailTroubles implements doctor.Local.MailTroubles.
func (n *Node) mailTroubles() []string {
	ctx, cancel := context.WithTimeout(context.Background(), dropsTimeout)
	defer cancel()

	// The doctor names silent nodes anyway.
	troubles, _ := askAllNodes(ctx, n, mailTroublePath, struct{}{}, n.mailTroubleHere)
	return troubles
}
