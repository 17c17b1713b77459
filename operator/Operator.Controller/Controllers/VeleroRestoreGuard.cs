using k8s.Models;
using Operator.Core.Model;

namespace Operator.Controller.Controllers;

/// <summary>
/// Delays the first status write to an object that Velero has restored. Velero creates the object first and restores
/// its saved status afterward. If the operator wrote the status in between, Velero's write would fail.
/// </summary>
static class VeleroRestoreGuard
{
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);

    public static bool AwaitsStatus(V1ObjectMeta metadata, string? phase, DateTimeOffset now) =>
        phase is null && Labels.IsRestoredByVelero(metadata) && now.UtcDateTime - metadata.CreationTimestamp < MaxWait;
}
