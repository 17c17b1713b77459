using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>Tracks the kubelet's state for one pod.</summary>
sealed class Sandbox
{
    public required DateTimeOffset StartAt { get; set; }
    public DateTimeOffset? TerminateAt { get; set; }
    public StoreProcess? Process { get; set; }
    public SimulatedExit? LastExit { get; set; }

    /// <summary>
    /// The termination message of the restore container. It is empty after a success, and <c>null</c> if the container
    /// does not exist or has not run yet.
    /// </summary>
    public string? RestoreMessage { get; set; }
    public int Restarts { get; set; }

    /// <summary>The time at which the store container started, if that container is going to crash.</summary>
    public DateTimeOffset? CrashingSince { get; set; }
    public DateTimeOffset? CrashedAt { get; set; }
    public MountedSecrets? Certificates { get; set; }
    public JsonNode? Annotations { get; set; }

    /// <summary>The last reported pod state, and the pod object that was stored as a result.</summary>
    public (JsonObject Pod, PodState State)? LastReport { get; set; }
}
