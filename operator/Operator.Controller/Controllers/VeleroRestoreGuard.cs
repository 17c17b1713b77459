using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Velero makes an object first, and then writes the status that it had. Whoever writes one in between keeps
/// it from that.</summary>
static class VeleroRestoreGuard
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static readonly TimeSpan LooksAgain = TimeSpan.FromSeconds(10);

    public static bool AwaitsStatus(V1ObjectMeta metadata, string? phase, DateTimeOffset now) =>
        phase is null && Labels.IsRestoredByVelero(metadata) && now.UtcDateTime - metadata.CreationTimestamp < Patience;
}
