using System.CommandLine;
using Store.Protocol;
using Store.State.EtcdFormat;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>Defines the options that determine the revision of restored data.</summary>
static class RevisionOptions
{
    public static readonly Option<bool> MarkCompacted = Switch(
        "--mark-compacted",
        "Mark the new revision as compacted so that watchers resync. Implied when the revision is bumped."
    );

    public static readonly Option<string> Bump = Value(
            "--bump-revision",
            "N",
            "Minimum amount to add to the revision. The revision also rises to a value that derives from the time, so"
                + " that none is reused. A restore also accepts 0, and then continues from the snapshot's revision."
        ),
        Above = Value(
            "--above-revision",
            "N",
            "Highest revision that clients are known to have observed, for a restore after a clock was wrong. The"
                + " revision is raised to at least this value before --bump-revision is added."
        );

    public static RestoreOptions Read(ParseResult parsed)
    {
        var bump = parsed.GetNumber(Bump) ?? RestoreOptions.Default.BumpRevision;
        var mark = parsed.GetResult(MarkCompacted) is { Implicit: false } ? parsed.GetValue(MarkCompacted) : bump > 0;
        if (bump > 0 != mark)
            throw new ConfigurationException(
                "--mark-compacted and a --bump-revision greater than 0 must be used together; otherwise watchers would"
                    + " wait for revisions that are never written"
            );
        var above = parsed.GetNumber(Above) ?? 0;
        if (above > 0 && bump == 0)
            throw new ConfigurationException(
                "--above-revision requires a --bump-revision greater than 0, so that the restored revision differs from"
                    + " every revision that clients have observed"
            );
        return new(bump, mark) { AboveRevision = above, HasAutomaticBump = above == 0 && !parsed.IsSpecified(Bump) };
    }
}
