using Store.Rpc.Audit;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags of the audit log, named as the kube-apiserver's.</summary>
static class AuditFlags
{
    const int Largest = 1 << 20;

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("audit-log-path", "", "Ours: file of the audit log, or '-' for standard output; none when empty."),
        Text("audit-log-level", "Metadata", "Ours: None, Metadata, or Request, which is without values."),
        Number("audit-log-maxsize", "100", "Ours: megabytes of the file before it is put aside."),
        Number("audit-log-maxbackup", "0", "Ours: files put aside that are kept; 0 is all."),
        Number("audit-log-maxage", "0", "Ours: days that they are kept; 0 is for ever."),
        Boolean("audit-log-compress", "false", "Ours: compress them."),
    ];

    /// <summary>Null: there is none.</summary>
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
                BytesMax = (long)flags["audit-log-maxsize"].InRange(1, Largest) << 20,
                FilesMax = flags["audit-log-maxbackup"].InRange(0, Largest),
                AgeMax = TimeSpan.FromDays(flags["audit-log-maxage"].InRange(0, Largest)),
                Compress = flags["audit-log-compress"].Boolean,
            }
        );
    }
}
