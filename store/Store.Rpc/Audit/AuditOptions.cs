using Store.Telemetry.Logging;

namespace Store.Rpc.Audit;

/// <summary>How much is told of each call; the names are those of Kubernetes. Values and passwords are never
/// told.</summary>
public enum AuditLevel
{
    None,

    /// <summary>Who did what to which keys, when, from where, and with what result.</summary>
    Metadata,

    /// <summary>And the rest of the request.</summary>
    Request,
}

/// <param name="Path">"-" is standard output.</param>
public sealed record AuditOptions(AuditLevel Level, string Path, LogRotation Rotation);
