groups:
  - name: keystone
    rules:
      - alert: KeystoneNeedsAttention
        # A warning must last five minutes, because restarts and upgrades cause shorter ones.
        expr: >-
          max by (job, severity, code) (keystone_attention_findings{severity="critical"} > 0
          or (keystone_attention_findings > 0 and keystone_attention_findings offset 4m > 0))
        for: 1m
        annotations:
          manual: /docs/guide/run/monitor.html#how-keystone-asks-for-help
          summary: "Keystone needs attention. {{ $labels.code }}"
          description: Keystone has raised an alert at /health/attention. Open the console, or run keystone doctor on each node.
      - alert: KeystoneNodeDown
        expr: up{job="keystone"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/recover.html#replace-a-failed-node
          summary: "{{ $labels.instance }} does not answer."
          description: A cluster of three keeps working without this node, but stops if a second node fails. Check the node's log and start it again.
      - alert: KeystoneDown
        # Without pods, the job has no series. It counts as down if it had some lately, unless its nodes have moved to another job.
        expr: >-
          sum by (job) (up{job="keystone"}) == 0
          or (absent(up{job="keystone"}) and on (job) last_over_time(up{job="keystone"}[7d])
          unless on () (keystone_build_info and on (instance) last_over_time(up{job="keystone"}[7d])))
        for: 30s
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#a-node-does-not-start
          summary: No node answers.
          description: Either all nodes are down, or Prometheus cannot reach them. If you set KEYSTONE_METRICS_TOKEN or ALLOWED_HOSTS, check its scrape settings.
      - alert: KeystoneNoLeader
        expr: max by (job) (keystone_raft_leader_known) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/recover.html#most-nodes-are-down-but-will-come-back
          summary: No node knows a leader.
          description: Nobody can log in, and nothing can be revoked. A majority of the nodes must run and reach each other on their cluster port.
      - alert: KeystoneNodeWithoutLease
        expr: keystone_lease_held == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#requests-return-503
          summary: "{{ $labels.instance }} has no lease from the leader."
          description: The node cannot reach the leader, or its clock jumps. Requests to it wait or are refused.
      - alert: KeystoneDiskFull
        expr: keystone_disk_full == 1
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/size.html#disk-space
          summary: The disk of {{ $labels.instance }} is full.
          description: The node cannot store changes. Free some disk space, and it continues automatically.
      - alert: KeystoneDiskSlow
        expr: keystone_disk_slow == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/size.html#hardware-requirements
          summary: The disk of {{ $labels.instance }} is too slow or does not respond.
          description: Check or replace the disk. The other nodes take over if they are healthy.
      - alert: KeystoneLeaderStalled
        expr: keystone_leader_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#requests-return-503
          summary: The leader {{ $labels.instance }} cannot save changes.
          description: Check the load and the disks of all nodes.
      - alert: KeystoneNodeCannotCatchUp
        expr: keystone_raft_members_behind > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#a-node-falls-behind-or-its-state-differs
          summary: A node cannot catch up with the leader {{ $labels.instance }}.
          description: Run keystone cluster status to find the node, then read its log.
      - alert: KeystoneLogLinesDropped
        expr: increase(keystone_log_lines_dropped_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#a-log-with-gaps
          summary: The log of {{ $labels.instance }} is incomplete.
          description: The program that reads the log is too slow or has ended.
      - alert: KeystoneClusterPortBlocked
        expr: keystone_cluster_port_blocked == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/start/install.html#which-ports-to-open-in-the-firewall
          summary: Connections between {{ $labels.instance }} and the other nodes work in only one direction.
          description: Allow the cluster port in both directions in the firewall.
      - alert: KeystoneDiskFilling
        expr: keystone_disk_free_bytes < 1e9
        for: 10m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/size.html#disk-space
          summary: "{{ $labels.instance }} has less than 1 GB of disk left."
      - alert: KeystoneClockJumps
        expr: increase(keystone_clock_jumps_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/start/install.html#synchronize-the-clocks
          summary: The clock of {{ $labels.instance }} jumped.
          description: Leases depend on the clock. Synchronize the clocks with NTP, and check whether something suspends the machine.
      - alert: KeystoneDateUnconfirmed
        expr: keystone_date_unconfirmed == 1
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/clocks.html#the-date-has-moved-ahead
          summary: The date of {{ $labels.instance }} has moved ahead by four weeks or more.
          description: If the date is right, run keystone cluster confirm-date. If not, correct the clocks within a week, before Keystone deletes expired data.
      - alert: KeystoneClockDrifts
        expr: abs(keystone_clock_offset_seconds) >= 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/start/install.html#synchronize-the-clocks
          summary: The clock of {{ $labels.instance }} differs from the other nodes by {{ $value | humanizeDuration }}.
          description: At two seconds, the node refuses requests. Synchronize the clocks. Without a time server, run keystone init --time local on every machine.
      - alert: KeystoneRenewalDue
        expr: min by (job, kind) (keystone_renewal_expiry_seconds{kind!~"personal_key|device_password"} > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/monitor.html#renewals
          summary: "A renewal of the kind {{ $labels.kind }} is due by {{ $value | humanizeTimestamp }}."
          description: keystone doctor names what expires, and says how to renew it.
      - alert: KeystoneLagging
        expr: keystone_raft_apply_lag > 10000
        for: 1m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#a-node-falls-behind-or-its-state-differs
          summary: "{{ $labels.instance }} is {{ $value }} entries behind."
      - alert: KeystoneElections
        expr: increase(keystone_raft_transitions_total{to="candidate"}[1h]) > 5
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/machines.html#elections
          summary: "{{ $labels.instance }} keeps calling elections."
          description: The network between the nodes loses packets, or a disk takes seconds to write.
      - alert: KeystoneLoginsRefused
        expr: rate(keystone_hash_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/machines.html#when-a-crowd-arrives
          summary: "{{ $labels.instance }} refuses sign-ins, because it cannot hash passwords fast enough."
          description: Add processors or nodes. If the sign-ins are an attack, tighten the rate limits.
      - alert: KeystoneErrors
        expr: sum by (instance) (rate(auth_attempts_total{result="error"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/troubleshoot.html#requests-return-503
          summary: "{{ $labels.instance }} could not answer token requests."
      - alert: KeystoneSlowTokenChecks
        # One slow check is no reason to wake anybody, but a stalled node delays every check that arrives meanwhile.
        expr: increase(keystone_token_checks_slow_total[5m]) >= 10
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/traces.html#slow-requests-and-traces
          summary: "{{ $labels.instance }} took more than 250 ms for ten or more token checks."
          description: The node was overloaded, or had to wait for the leader. Run keystone token refusals to see when, and whose checks were slow.
      - alert: KeystoneSlowRevocations
        expr: histogram_quantile(0.99, sum by (le) (rate(keystone_fence_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/machines.html#slow-links
          summary: Revocations take {{ $value | humanizeDuration }} to take effect on every node.
          description: A node is slow or gone, and each revocation waits until its lease has ended.
      - alert: KeystoneCertificateExpires
        expr: (keystone_tls_certificate_expiry_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/certificates.html#renew-a-certificate
          summary: The certificate of the API of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          description: Its files were not replaced, or a renewal by ACME fails. See the log of the node, which says why.
      - alert: KeystoneBackupOld
        expr: time() - max by (job) (keystone_backup_last_success_seconds > 0) > 2 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/backups.html#schedule-backups
          summary: The last scheduled backup was made {{ $value | humanizeDuration }} ago.
          description: The leader makes the backups. Its log says why they fail. If you make them less than once a day, raise the limit of this alert.
      - alert: KeystoneBackupNeverSucceeded
        expr: max by (job) (keystone_backup_last_success_seconds) == 0 and max by (job) (keystone_backup_interval_seconds) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/backups.html#schedule-backups
          summary: "Backups are scheduled, but none has succeeded."
          description: The log of the leader says why. Every voter needs the schedule and a folder that it can write to.
      - alert: KeystoneBackupNotScheduled
        # A continuous backup that falls behind raises KeystoneNeedsAttention.
        expr: max by (job) (keystone_backup_interval_seconds) == 0 unless on (job) keystone_continuous_backup_wait_seconds
        for: 1d
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/backup.html#daily-backups-and-their-retention
          summary: "No node has a backup schedule or a continuous backup."
          description: Set KEYSTONE_BACKUP_DIR or KEYSTONE_CONTINUOUS_BACKUP. Remove this alert if you make backups in another way.
      - alert: KeystoneMailFails
        # An email can wait for days before it counts as failed. The offset spares a node that has only just started.
        expr: >-
          increase(keystone_mail_failed_total[30m]) > 0
          or (min_over_time(keystone_mail_server_failing[10m]) > 0 and keystone_mail_server_failing offset 10m)
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/mail.html#emails-are-not-sent
          summary: "{{ $labels.instance }} could not send emails."
          description: People are missing password resets and sign-in codes. The log has the answer of the mail server.
      - alert: KeystoneSMSFails
        expr: increase(keystone_sms_failed_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/people/factors.html#codes-by-email-and-sms
          summary: "{{ $labels.instance }} could not send text messages."
          description: People are missing sign-in codes. Check the service at KEYSTONE_SMS_URL.
      - alert: KeystoneWebhookFails
        expr: max by (job) (keystone_webhooks_failing) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/reference/events.html#webhooks
          summary: "{{ $value }} webhooks or receivers of shared signals do not accept events."
          description: Delivery is retried. See keystone webhook list and the log of the leader.
      - alert: KeystoneLogoutFails
        expr: increase(keystone_logout_tokens_failed_total[30m]) + increase(keystone_logout_tokens_refused_total[30m]) > 0
        for: 35m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/connect/web-and-mobile.html#tell-applications-when-somebody-signs-out
          summary: "An application does not accept logout tokens."
          description: People who sign out stay signed in there. See the log of the leader.
      - alert: KeystoneFileDescriptors
        expr: process_open_fds{job="keystone"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/size.html#hardware-requirements
          summary: "{{ $labels.instance }} runs out of file descriptors."
      - alert: KeystoneDataDamaged
        expr: keystone_damaged_copies > 0
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/recover.html#a-node-found-damaged-data
          summary: "{{ $labels.instance }} found damaged data and set it aside."
          description: The node heals by itself. Run keystone doctor, which says whether its disk is at fault, and whether you can delete the damaged-* folders in its data folder.
      - alert: KeystoneCompactionOverdue
        expr: keystone_compaction_overdue == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/run/erase.html#when-data-is-gone
          summary: "{{ $labels.instance }} has not erased deleted data from its files in time."
          description: Run keystone cluster compact, which says what is wrong. The usual cause is too little free disk space.
      - alert: KeystoneNotHealing
        expr: keystone_healing == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/reference/backups.html#most-nodes-are-damaged
          summary: "{{ $labels.instance }} is still waiting for a new copy of the data."
          description: The other nodes need a majority without it. See the recovery guide.
      - alert: KeystoneFeedEnding
        expr: min by (job) (keystone_site_feed_left_seconds > 0 and keystone_site_feed_left_seconds <= keystone_site_feed_age_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/sites/operate.html#deliver-feeds
          summary: The feed of this site expires in {{ $value | humanizeDuration }}.
          description: More than half of the feed's lifetime has passed. Import a new feed, or restore the link to the center.
      - alert: KeystoneFeedExpired
        expr: min by (job) (keystone_site_feed_left_seconds) < 0
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/reference/sites.html#after-a-feed-has-expired
          summary: The feed of this site has expired.
          description: Users and applications from the center are refused. Import a new feed, or restore the link.
      - alert: KeystoneClockBehindFeed
        expr: keystone_site_feed_age_seconds < -3600
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/sites/operate.html#a-wrong-clock
          summary: The clock of {{ $labels.instance }} is behind the date of its feed.
          description: Users and applications from the center are refused. Correct the clock.
      - alert: KeystoneSiteLinkDown
        expr: max by (job) (keystone_site_link_up) == 0 and max by (job) (keystone_site_has_link) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/sites/operate.html#deliver-feeds
          summary: This site does not reach its center.
          description: The center's revocations don't reach this site. keystone site status says why. Raise the time of this alert if the link is often down.
      - alert: KeystoneSitesEnding
        expr: max by (job) (keystone_sites{state="ending"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          manual: /docs/guide/sites/operate.html#see-which-sites-need-attention
          summary: "{{ $value }} sites are past half of their feed's lifetime."
          description: keystone doctor names them. Bring them a new feed, or repair their link.
      - alert: KeystoneSitesExpired
        expr: max by (job) (keystone_sites{state="expired"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/sites/operate.html#see-which-sites-need-attention
          summary: The feeds of {{ $value }} sites have expired.
          description: These sites refuse this cluster's users. keystone doctor names them. Bring them a new feed, or retire those that are gone.
      - alert: KeystoneSitesPaused
        expr: max by (job) (keystone_sites{state="paused"}) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          manual: /docs/guide/sites/recover.html#after-a-restore-of-the-center
          summary: "{{ $value }} sites get no feeds since this cluster was restored."
          description: Repeat any revocations that were made after the backup, then run keystone site resume for each site.
