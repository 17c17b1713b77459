using System.CommandLine;
using Google.Protobuf;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.Replication;
using static Store.Protocol.Mvccpb.Event.Types;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby lost-writes</c>.</summary>
static class LostWritesCommand
{
    const string Description = """
        List the writes that this former primary has and the promoted cluster lacks.

        For example:
          store standby lost-writes -o json --reveal > lost-writes.json

        The table shortens values. The json format has the complete keys and values in base64, so that they can be
        replayed. Changes to users, roles, tenants and leases are not listed.
        """;

    internal const string AuthWarning =
        "warning: this cluster has changes to users, roles or tenants that the primary may lack; compare the output of"
        + " 'etcdctl user list', 'etcdctl role list' and 'store tenant list', and repeat recent password changes";

    static readonly string[] Header = ["REVISION", "TIME", "TENANT", "OPERATION", "KEY", "VALUE"];

    public static Command Create() =>
        new Command("lost-writes", Description).WithStandbyAction(RunAsync, Vocabulary.Reveal);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var last = new LostWritesResponse();
        var count = 0L;
        var masked = 0L;
        await foreach (var page in run.Link.LostWritesAsync())
        {
            var writes = page.Writes.Select(write => (write, IsMasked: Mask(run, write))).ToList();
            var rows = writes.Select(each => Row(each.write, each.IsMasked));
            if (run.IsJson)
                run.WriteJson(page);
            else if (writes.Count > 0)
                TextTable.Write(run.Out, [.. count == 0 ? rows.Prepend(Header) : rows]);
            (last, count, masked) = (page, count + writes.Count, masked + writes.Count(each => each.IsMasked));
        }
        if (!run.IsJson)
            await run.Out.WriteLineAsync($"Lost writes after revision {last.CommonRevision}: {count}");
        if (last.HasAuthChanges)
            await run.Error.WriteLineAsync(AuthWarning);
        if (last.IncompleteUntil > 0)
            await run.Error.WriteLineAsync(
                $"warning: the list is incomplete, because the history up to revision {last.IncompleteUntil} has been"
                    + $" removed; it lacks the deletions and overwritten values before that revision"
            );
        if (last.CommonRevision == 1 && count > 0)
            await run.Error.WriteLineAsync(
                "warning: no common revision is known, so the list may contain writes that the primary also has"
            );
        if (masked > 0 && run.IsJson)
            await run.Error.WriteLineAsync(
                $"warning: masked Secrets: {masked}; add {Vocabulary.Reveal.Name} to replay their values"
            );
        return 0;
    }

    /// <summary>Masks the value in place, and returns whether it needed a mask.</summary>
    static bool Mask(StandbyInvocation run, LostWrite write)
    {
        if (run.Has(Vocabulary.Reveal) || DisplayValues.Masked(write.Event.Kv) is not { } masked)
            return false;
        write.Event.Kv.Value = ByteString.CopyFromUtf8(masked);
        return true;
    }

    static string[] Row(LostWrite write, bool isMasked) =>
        [
            $"{write.Event.Kv.ModRevision}",
            LinkFormat.Time(write.TimeMs),
            write.Tenant.Length > 0 ? ControlCharacters.Escape(write.Tenant) : "-",
            write.Event.Type == EventType.Put ? "put" : "delete",
            ChangeFormat.Key(write.Event.Kv.Key),
            isMasked ? "(masked)" : ChangeFormat.Value(write.Event.Kv.Value),
        ];
}
