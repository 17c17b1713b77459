namespace Store.Server;

/// <summary>The flags of the audit log, named as the kube-apiserver's.</summary>
static class AuditFlags
{
    const int Largest = 1 << 20;

    /// <summary>Null: there is none.</summary>
    public static AuditOptions? Read(FlagValues flags)
    {
        var level = Enum.Parse<AuditLevel>(
            ServerOptionsReader.OneOf(flags, "audit-log-level", "None", "Metadata", "Request")
        );
        if (flags.Text("audit-log-path") is not { Length: > 0 } path || level == AuditLevel.None)
            return null;
        return new(
            level,
            path,
            new()
            {
                BytesMax = (long)flags.Number("audit-log-maxsize", 1, Largest) << 20,
                FilesMax = flags.Number("audit-log-maxbackup", 0, Largest),
                AgeMax = TimeSpan.FromDays(flags.Number("audit-log-maxage", 0, Largest)),
                Compress = flags.Boolean("audit-log-compress"),
            }
        );
    }
}
