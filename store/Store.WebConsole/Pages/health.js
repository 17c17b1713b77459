// Derives the cluster's problems from what this member reports. The thresholds match those of the operator's alerts.
import { ago, duration, plural, size, time } from './format.js';
import { sourceOf } from './standby.js';

const NEAR_QUOTA = 0.8;
const MAX_BACKUP_LAG_MS = 300e3;
const MAX_STANDBY_LAG_MS = 60e3;
const CERTIFICATE_WARNING_MS = 14 * 86400e3;

const critical = (title, advice, command) => ({ level: 'critical', title, advice, command });
const warning = (title, advice, command) => ({ level: 'warning', title, advice, command });

export const isUnreachable = ({ health }, { ID }) => health.unreachable_members?.includes(ID);

export const isBackupLate = backups => Date.now() - (backups.recoverable_to_ms ?? 0) > MAX_BACKUP_LAG_MS;

function* quorumProblems(cluster) {
  const { status, members } = cluster;
  if (!status.leader)
    yield critical('The cluster has no leader',
      'Writes fail until a majority of the members is running and connected. Start the members that are down.');
  for (const member of members.filter(one => isUnreachable(cluster, one)))
    yield warning(`Member ${member.name || BigInt(member.ID).toString(16)} is unreachable`,
      `Check that it is running, and that this member can connect to ${member.peerURLs?.join(', ')}.`);
  if (status.isRecovering || status.isRebuilding)
    yield warning('This member is resyncing from the other members',
      'It recovers automatically. Keep the other members running until it has finished.');
}

function* standbyProblems({ health: { standby } }) {
  if (!standby) return;
  const [self, source] = [standby.is_shadow ? 'shadow' : 'standby', sourceOf(standby)];
  const details = ['This command shows the details:', { standby_status: true }];
  if (standby.is_blocked)
    yield critical(`This ${self} does not follow ${source}, so it lacks the latest changes`, ...details);
  else if (standby.is_copying) yield warning(`This ${self} is copying ${source}`, ...details);
  else if (standby.lag_ms > MAX_STANDBY_LAG_MS)
    yield warning(`This ${self} is ${duration(standby.lag_ms)} behind ${source}`, ...details);
}

function* storageProblems({ status, members }) {
  const { alarms = [], dbSizeInUse: used, dbSizeQuota: quota } = status;
  if (alarms.some(({ alarm }) => alarm === 'NOSPACE'))
    yield critical('Storage is full, so writes are rejected',
      'Delete keys and compact the history, or raise the quota. Then clear the alarm:', 'etcdctl alarm disarm');
  else if (quota > 0 && used / quota > NEAR_QUOTA)
    yield warning(`${size(used)} of the ${size(quota)} quota is in use`,
      'Writes are rejected at the limit. Find the largest prefixes on the Usage page, or raise the quota.');
  for (const { memberID } of alarms.filter(({ alarm }) => alarm === 'CORRUPT'))
    yield critical(`The data of ${members.find(({ ID }) => ID === memberID)?.name ?? 'a member'} is inconsistent`,
      'Replace the member, and then clear the alarm:', 'etcdctl alarm disarm');
  if (status.isMemoryFull)
    yield critical('Memory is full, so new keys are rejected', 'Delete keys, or give the members more memory.');
}

function* certificateProblems({ health }) {
  for (const { name, expires_ms: expires } of health.certificates ?? []) {
    const left = expires - Date.now();
    const advice = 'Renew it; no restart is needed. With kubeadm, run this on each control plane node:';
    const command = `kubeadm certs renew etcd-${name === 'peer' ? 'peer' : 'server'}`;
    if (left <= 0) yield critical(`The ${name} certificate has expired`, advice, command);
    else if (left < CERTIFICATE_WARNING_MS)
      yield warning(`The ${name} certificate expires in ${duration(left)}`, advice, command);
  }
}

function* backupProblems({ backups, health }) {
  if (!backups) return;
  const { unavailable_reason: reason, recoverable_to_ms: latest, last_verification: verification } = backups;
  if (reason)
    yield warning('This member reports no backups',
      'Start a backup agent, unless one runs on another member. Without backups, losing the disks loses the data.');
  // The backups of a standby that is behind are late too, which has been reported with its cause.
  else if (isBackupLate(backups) && !(latest && health.standby?.lag_ms > MAX_STANDBY_LAG_MS))
    yield warning(latest ? `The last backup was ${ago(latest)}` : 'No backup has completed yet',
      backups.last_failure?.problem ?? "Check the backup agent's log.");
  if (verification?.failed)
    yield warning('The last restore verification failed', verification.problem ?? "Check the backup agent's log.");
  if (backups.unusable?.length)
    yield warning(`${plural(backups.unusable.length, 'backup')} cannot be used`, 'The Backups page lists the reasons.');
}

/** Returns { level, title, problems }, with the critical problems first. `failedAt` is set if the member is down. */
export function assess(cluster, failedAt) {
  const problems = failedAt
    ? [critical(`This member has not responded since ${time(failedAt)}`,
      'This page may be stale. Check that the member is running, and "store console" too if you use it.')]
    : [quorumProblems, standbyProblems, storageProblems, certificateProblems, backupProblems]
      .flatMap(find => [...find(cluster)]);
  const { critical: urgent = [], warning: others = [] } = Object.groupBy(problems, ({ level }) => level);
  if (urgent.length) return { level: 'critical', title: 'Action required', problems: [...urgent, ...others] };
  if (others.length)
    return { level: 'warning', title: `Available, with ${plural(others.length, 'warning')}`, problems };
  return { level: 'ok', title: 'Healthy', problems };
}
