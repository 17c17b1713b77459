using k8s.Models;
using Operator.Api;
using Store.Protocol;

namespace Operator.Core.Model;

/// <summary>
/// Uses the <see cref="ExitCode"/> to determine why a member's store container terminated. The termination message is
/// quoted in the result but is never parsed.
/// </summary>
static class StoreExit
{
    /// <summary>
    /// The number of restarts after which corruption is considered permanent. The operator allows a few restarts
    /// because a disk may return bad data only temporarily.
    /// </summary>
    const int CorruptRestarts = 3;

    /// <summary>
    /// Returns a failed health state if the store is down because its data is lost, or <c>null</c> otherwise. A member
    /// that has lost its data must be replaced.
    /// </summary>
    public static Health? DataLoss(V1ContainerStatus? store, MemberName member) =>
        (store?.State?.Waiting is null ? store?.State?.Terminated : store.LastState?.Terminated) switch
        {
            { ExitCode: (int)ExitCode.DataMissing } => new Health(
                MemberState.Failed,
                Reason.DiskLost,
                $"pod {member.Pod}: the disk is empty although {member} had already joined the cluster"
            ),
            { ExitCode: (int)ExitCode.DataCorrupt } exit when store!.RestartCount >= CorruptRestarts => new Health(
                MemberState.Failed,
                Reason.DiskDamaged,
                $"{Describe(exit, member)}. The member will be replaced if the other members have a quorum"
            ),
            _ => null,
        };

    public static Health CrashLoop(V1ContainerStateTerminated exit, MemberName member, string @namespace) =>
        new(
            MemberState.Failed,
            Reason.CrashLooping,
            $"{Describe(exit, member)}; see 'kubectl logs {member.Pod} -n {@namespace}'"
        );

    /// <summary>
    /// Describes why the store exited. If the store was killed, the termination message is omitted. In that case the
    /// kubelet fills the message with the last lines of the container log, which are unrelated to the exit and differ
    /// after every restart.
    /// </summary>
    public static string Describe(V1ContainerStateTerminated exit, MemberName member) =>
        $"pod {member.Pod}: the store"
        + $" {PodHealth.DescribeTermination(exit, "spec.resources")}{Advice((ExitCode)exit.ExitCode)}"
        + (Enum.IsDefined((ExitCode)exit.ExitCode) ? PodHealth.Tail(exit.Message) : "");

    static string Advice(ExitCode code) =>
        code switch
        {
            ExitCode.InvalidConfiguration => " (invalid configuration; check spec.server and spec.tls)",
            ExitCode.DataCorrupt => " (corrupt data)",
            ExitCode.DataIncompatible => " (incompatible data; check spec.version and spec.image)",
            ExitCode.DiskFull => " (disk full; increase spec.storage.size)",
            ExitCode.PermissionDenied => " (permission denied; check spec.podTemplate.spec.securityContext)",
            ExitCode.IOError => " (I/O error; check the volume and its node)",
            ExitCode.InsufficientMemory => " (too little memory; increase spec.resources.limits.memory)",
            _ => "",
        };
}
