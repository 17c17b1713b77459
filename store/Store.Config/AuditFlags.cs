using Store.Rpc.Audit;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the audit log flags, which have the same names as those of kube-apiserver.</summary>
static class AuditFlags
{
    const int MaxValue = 1 << 20;

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "audit-log-path",
            "",
            "Path of the audit log file, or '-' for standard output. Empty disables audit logging. (StoreCluster only)"
        ),
        Text(
            "audit-log-level",
            "Metadata",
            "Audit level: None, Metadata or Request. Values are never logged. (StoreCluster only)"
        ),
        Number(
            "audit-log-maxsize",
            "100",
            "Maximum size of the audit log file in megabytes before it is rotated. (StoreCluster only)"
        ),
        Number(
            "audit-log-maxbackup",
            "0",
            "Maximum number of rotated audit log files to keep. 0 keeps all files. (StoreCluster only)"
        ),
        Number(
            "audit-log-maxage",
            "0",
            "Maximum number of days to keep rotated audit log files. 0 keeps them indefinitely. (StoreCluster only)"
        ),
        Boolean("audit-log-compress", "false", "Compress rotated audit log files. (StoreCluster only)"),
    ];

    /// <summary>Returns the audit options, or <c>null</c> if audit logging is disabled.</summary>
    public static AuditOptions? Read(FlagValues flags)
    {
        var level = Enum.Parse<AuditLevel>(flags["audit-log-level"].OneOf("None", "Metadata", "Request"));
        if (flags["audit-log-path"].Text is not { Length: > 0 } path || level == AuditLevel.None)
            return null;
        return new(
            level,
            path,
            new()
            {
                MaxBytes = (long)flags["audit-log-maxsize"].InRange(1, MaxValue) << 20,
                MaxFiles = flags["audit-log-maxbackup"].InRange(0, MaxValue),
                MaxAge = TimeSpan.FromDays(flags["audit-log-maxage"].InRange(0, MaxValue)),
                Compress = flags["audit-log-compress"].Boolean,
            }
        );
    }
}
