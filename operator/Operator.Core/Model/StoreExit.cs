using k8s.Models;
using Operator.Api;
using Store.Protocol;

namespace Operator.Core.Model;

/// <summary>Interprets the exit of a member's store by its <see cref="ExitCode"/>. The termination message is only
/// quoted.</summary>
static class StoreExit
{
    /// <summary>Restarts before corruption counts as permanent: a disk may return bad data for a moment.</summary>
    const int CorruptRestarts = 3;

    /// <summary>Null unless the store is down because its data is lost, so that the member must be replaced.</summary>
    public static Health? DataLoss(V1ContainerStatus? store, MemberName member) =>
        (store?.State?.Waiting is null ? store?.State?.Terminated : store.LastState?.Terminated) switch
        {
            { ExitCode: (int)ExitCode.DataMissing } => new Health(
                MemberState.Failed,
                Reason.DiskLost,
                $"pod {member.Pod}: its disk is empty though {member} has been a member before"
            ),
            { ExitCode: (int)ExitCode.DataCorrupt } exit when store!.RestartCount >= CorruptRestarts => new Health(
                MemberState.Failed,
                Reason.DiskDamaged,
                $"{Describe(exit, member)}. A new member replaces it if the others have a quorum"
            ),
            _ => null,
        };

    public static Health CrashLoop(V1ContainerStateTerminated exit, MemberName member) =>
        new(MemberState.Failed, Reason.CrashLooping, $"{Describe(exit, member)}; see kubectl logs {member.Pod}");

    /// <summary>A store that was killed wrote no message. The kubelet then supplies the end of its log, which is
    /// unrelated and differs on every attempt.</summary>
    public static string Describe(V1ContainerStateTerminated exit, MemberName member) =>
        $"pod {member.Pod}: the store {PodHealth.Ended(exit, "spec.resources")}{Advice((ExitCode)exit.ExitCode)}"
        + (Enum.IsDefined((ExitCode)exit.ExitCode) ? PodHealth.Tail(exit.Message) : "");

    static string Advice(ExitCode code) =>
        code switch
        {
            ExitCode.InvalidConfiguration => " (invalid configuration; check spec.server and spec.tls)",
            ExitCode.DataCorrupt => " (corrupt data)",
            ExitCode.DataIncompatible => " (incompatible data; check spec.version and spec.image)",
            ExitCode.DiskFull => " (disk full; raise spec.storage.size)",
            ExitCode.PermissionDenied => " (permission denied; check spec.podTemplate.spec.securityContext)",
            ExitCode.IOError => " (I/O error; check the volume and its node)",
            _ => "",
        };
}
