using Store.Telemetry.Logging;

namespace Store.Rpc.Audit;

/// <summary>
/// The level of detail that the audit log records for each call. The names match the Kubernetes audit levels. Values
/// and passwords are never recorded.
/// </summary>
public enum AuditLevel
{
    None,

    /// <summary>Records the user, method, keys, time, source address, and result.</summary>
    Metadata,

    /// <summary>Records the metadata and the request body.</summary>
    Request,
}

/// <summary>The settings of the audit log.</summary>
/// <param name="Path">The path of the log file, or "-" for standard output.</param>
public sealed record AuditOptions(AuditLevel Level, string Path, LogRotation Rotation);
