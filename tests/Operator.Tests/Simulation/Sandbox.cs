using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>What a kubelet knows of a pod.</summary>
sealed class Sandbox
{
    public required DateTimeOffset StartAt { get; set; }
    public DateTimeOffset? EndAt { get; set; }
    public StoreProcess? Process { get; set; }
    public SimulatedExit? LastExit { get; set; }

    /// <summary>Of its container that restores: what it said when it failed, or nothing once it succeeded; null
    /// where there is none, or it has not run yet.</summary>
    public string? RestoreWords { get; set; }

    /// <summary>Of its container that copies an etcd, while that runs.</summary>
    public string? CopyIp { get; set; }
    public int Restarts { get; set; }

    /// <summary>When its store began the run that will not last, or ended it.</summary>
    public DateTimeOffset? CrashesSince { get; set; }
    public DateTimeOffset? CrashedAt { get; set; }
    public MountedSecrets? Certificates { get; set; }
    public JsonNode? Annotations { get; set; }

    /// <summary>The pod as it was stored when its state was last told, and that state.</summary>
    public (JsonObject Pod, PodState State)? Told { get; set; }
}
