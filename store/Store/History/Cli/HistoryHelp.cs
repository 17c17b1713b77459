using System.Text;

namespace Store;

/// <summary>The help of one command: itself first, with an example, then the others in a line each.</summary>
static class HistoryHelp
{
    const string OfRestores = """
          --dry-run                           Show the plan key by key, and write nothing.
          --yes                               Do not ask.
          --raw                               Write keys of a Kubernetes (/registry/), too, past its API server.
        """;

    const string Json = "  -o json                             One JSON object for each message, as from the gateway.",
        Prefix = "  --prefix                            The name stands for all keys that begin with it.";

    const string Moments = """
        A MOMENT is a revision (48212), an age (10m, 2h, 3d), or a time.
        A time is 20:34 for the last one, or 2026-11-27T20:34; with a Z at its end it is UTC.
        A name that ends in / stands for all keys below it.
        A KEY that is no text is printed as its bytes, such as 0x00FF, and is taken like that.
        Text that looks like such bytes is printed as bytes, too: store history 0x --prefix lists such keys.
        --to and --at are the same everywhere, and so are --from and --since.
        What was compacted comes from the backups, if a backup agent (store agent) runs beside the member.
        """;

    static readonly Page[] Pages =
    [
        new(
            "history",
            "[KEY|PREFIX/] [--since MOMENT] [--deleted]",
            "What was written, newest first.",
            "store history /config/ --deleted",
            "When keys were deleted, and the revision of the deletion.",
            """
              --deleted                           Only deletions.
              --since MOMENT                      Only what was written after it.
              --limit 1000                        At most so many changes.
            """,
            "To bring back what a revision has deleted: store revert REVISION\n"
                + "Who wrote a key stands in the audit log of the members, if they keep one (--audit-log-path)."
        ),
        new(
            "diff",
            "[PREFIX/] --from MOMENT [--to MOMENT]",
            "What has changed between two moments.",
            "store diff /config/ --from 10m",
            "What has changed in the last ten minutes.",
            """
              --from MOMENT, --to MOMENT          Now, if --to is not given.
              --stat                              Only how many. Keys that got the same value again count, too.
            """
        ),
        new(
            "show",
            "KEY --at MOMENT",
            "What a key held.",
            "store show /config/db/url --at 10m",
            "What it held ten minutes ago.",
            """
              --at MOMENT                         When.
              -o raw                              The value as it is, without an end of line.
            """
        ),
        new(
            "restore",
            "KEY|PREFIX/ --to MOMENT",
            "Put back what was deleted or changed since.",
            "store restore /config/ --to 10m",
            "You see the plan, and are asked before anything is written.",
            $"""
              --to MOMENT                         When all was well.
              --only-deleted                      Put back what is gone, and change nothing that is there.
              --delete-new                        Delete keys that were not there then.
            {OfRestores}
                                                  Without it restore prints objects for kubectl apply.
              --namespace NAME                    Only the objects of that namespace of a Kubernetes. Not with --raw.
              --children                          Print the objects, too, that a controller owns and makes anew.
            """,
            "Keys that hang on leases are never restored: a lock or a leader would be back that is dead.\n"
                + "Objects of a Kubernetes: store restore /registry/ --to 10m --namespace shop | kubectl apply -f -"
        ),
        new(
            "revert",
            "REVISION",
            "Undo that one write, and keep everything since.",
            "store revert 48213",
            "You see the plan, and are asked before anything is written.",
            OfRestores,
            "The revision of a deletion is told by: store history /config/ --deleted"
        ),
    ];

    public static string Of(string command)
    {
        var asked = Pages.First(page => page.Name == command);
        var text = new StringBuilder($"{asked.Purpose}\n\n  store {asked.Name} {asked.Usage}\n\n");
        var goesBack = asked.Name != "revert";
        text.Append($"For example:\n  {asked.Example, -34}  {asked.Effect}\n\nFlags:\n{asked.Flags}\n{Json}\n");
        text.Append(goesBack ? Prefix + "\n" : "");
        text.Append(asked.Notes.Length > 0 ? $"\n{asked.Notes}\n" : "");
        text.Append(goesBack ? $"\n{Moments}\n" : "");
        text.Append("\nThe others, each with its own --help:\n");
        foreach (var page in Pages.Where(page => page != asked))
            text.Append($"  store {page.Name + " " + page.Usage, -50}  {page.Purpose}\n");
        return text.Append('\n').Append(MemberFlags.Help).ToString();
    }

    sealed record Page(
        string Name,
        string Usage,
        string Purpose,
        string Example,
        string Effect,
        string Flags,
        string Notes = ""
    );
}
