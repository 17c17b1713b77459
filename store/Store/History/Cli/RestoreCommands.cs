using System.Globalization;
using Grpc.Core;
using Store.Agent;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>`store restore` and `revert`: the plan, the question, and the one write.</summary>
static class RestoreCommands
{
    public static Task<int> RestoreAsync(HistoryQuestion asked)
    {
        var request = new RestoreRequest
        {
            Key = asked.Key,
            RangeEnd = asked.RangeEnd,
            To = asked.Required("to", "at"),
            OnlyDeleted = asked.Given.Has("only-deleted"),
            DeleteNew = asked.Given.Has("delete-new"),
            Raw = asked.Given.Has("raw"),
        };
        if (asked.Name.Length == 0 && !asked.Given.Has("prefix"))
            throw new ConfigurationException("name what to restore; \"\" with --prefix stands for all keys");
        if (request is { OnlyDeleted: true, DeleteNew: true })
            throw new ConfigurationException("--only-deleted and --delete-new do not go together");
        if (ManifestPrinter.AreMeant(asked))
            return ManifestPrinter.PrintAsync(asked, request);
        if (asked.Given.TextOrNull("namespace") is { } ofNamespace)
            throw new ConfigurationException(
                request.Raw
                    ? "--namespace has no effect on keys, and --raw writes keys; name a folder of that namespace"
                        + " instead, "
                        + $"such as /registry/secrets/{ofNamespace}/ --only-deleted --raw"
                    : "--namespace has an effect on objects of a Kubernetes alone: name /registry/, or a folder"
                        + " below it"
            );
        return RunAsync(
            asked,
            (history, headers, planned) =>
            {
                (request.PlannedRevision, request.DryRun) = (planned ?? 0, planned is null);
                return history.Restore(request, headers);
            },
            to => request.To = new() { Revision = to }
        );
    }

    public static Task<int> RevertAsync(HistoryQuestion asked)
    {
        if (!long.TryParse(asked.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
            throw new ConfigurationException(
                $"name the revision to undo, such as 48213, not '{asked.Name}'; store history shows them"
            );
        if (revision < 2)
            throw new ConfigurationException(
                "the first write of a store is revision 2; store history shows what there is to undo"
            );
        var request = new RevertRequest { Revision = revision, Raw = asked.Given.Has("raw") };
        return RunAsync(
            asked,
            (history, headers, planned) =>
            {
                (request.PlannedRevision, request.DryRun) = (planned ?? 0, planned is null);
                return history.Revert(request, headers);
            },
            _ => { }
        );
    }

    /// <param name="ask">Without a revision it asks for the plan; with that of a plan it writes.</param>
    /// <param name="settle">Told the revision that the moment stands for: ten minutes ago must not move while somebody
    /// thinks.</param>
    static async Task<int> RunAsync(
        HistoryQuestion asked,
        Func<HistoryService.HistoryServiceClient, Metadata, long?, AsyncServerStreamingCall<RestoreResponse>> ask,
        Action<long> settle
    )
    {
        var isJson = asked.Output("json") == "json";
        while (true)
        {
            var plan = await ReadPlanAsync(asked, ask, isJson);
            settle(plan.First.To.Revision);
            if (!isJson)
                await TellAsync(asked, plan);
            if (asked.Given.Has("dry-run") || plan.IsNothing)
                return 0;
            await EncryptedValues.CheckAsync(asked, plan.Encrypted);
            if (!asked.Given.Has("yes") && !await AgreesAsync(asked))
            {
                await asked.Out.WriteLineAsync("Nothing was written.");
                return 1;
            }
            try
            {
                return await CarryOutAsync(asked, ask, plan.First.Header.Revision, plan.Totals, isJson);
            }
            catch (BackupException exception)
                when (exception.InnerException is RpcException { StatusCode: StatusCode.Aborted }
                    && !asked.Given.Has("yes")
                )
            {
                await asked.Out.WriteLineAsync("Keys have changed meanwhile, and nothing was written. The new plan:");
            }
        }
    }

    static async Task<Plan> ReadPlanAsync(
        HistoryQuestion asked,
        Func<HistoryService.HistoryServiceClient, Metadata, long?, AsyncServerStreamingCall<RestoreResponse>> ask,
        bool isJson
    )
    {
        var isWhole = asked.Given.Has("dry-run");
        var lines = new PlanPrinter(asked, isWhole);
        var encrypted = new HashSet<(string Folder, string Header)>();
        var kept = new List<Change>();
        RestoreResponse? first = null;
        RestoreTotals? totals = null;
        await foreach (var answer in asked.AskAsync((history, headers) => ask(history, headers, null)))
        {
            first ??= answer;
            totals = answer.Totals ?? totals;
            kept.AddRange(answer.Kept);
            EncryptedValues.Note(encrypted, answer.Changes);
            if (isWhole && isJson)
                asked.WriteJson(answer);
            else
                lines.Note(answer.Changes);
        }
        return new(first!, totals!, kept, lines, encrypted);
    }

    static async Task TellAsync(HistoryQuestion asked, Plan plan)
    {
        if (plan.First.To.Source == Source.Backup)
            await asked.Out.WriteLineAsync($"To revision {HistoryReports.Told(plan.First.To, asked.Now)}.");
        var isShown = asked.Given.Has("dry-run") || !asked.Given.Has("yes");
        if (isShown)
            plan.Lines.Tell();
        var sentence = new PlanSummary(plan.Totals, plan.Kept, isShown ? null : plan.Lines);
        var hint = plan.IsNothing && plan.Totals.Kept == 0 ? await KeySuggestions.OfAsync(asked) : "";
        await asked.Out.WriteLineAsync(sentence.Of(CouldDeleteNew(asked)) + hint);
        foreach (var line in sentence.DeletedAgain())
            await asked.Out.WriteLineAsync(line);
        if (isShown && IsRestore(asked) && plan is { Lines.BringsBack: true, TakesAny: true })
            await asked.Out.WriteLineAsync(
                plan.Lines.OnlyDeletion is { } revision
                    ? $"To undo only the deletion: store revert {revision}"
                    : "To put back only what was deleted: add --only-deleted"
            );
    }

    static async Task<int> CarryOutAsync(
        HistoryQuestion asked,
        Func<HistoryService.HistoryServiceClient, Metadata, long?, AsyncServerStreamingCall<RestoreResponse>> ask,
        long planned,
        RestoreTotals plan,
        bool isJson
    )
    {
        await foreach (var done in asked.AskAsync((history, headers) => ask(history, headers, planned)))
        {
            if (isJson)
                asked.WriteJson(done);
            else
            {
                // Keys that somebody wrote while the question was open are kept.
                if (done.Totals is { } totals && !totals.Equals(plan))
                    await asked.Out.WriteLineAsync(
                        "Keys have changed meanwhile. " + new PlanSummary(totals, [], null).Of(CouldDeleteNew(asked))
                    );
                await asked.Out.WriteLineAsync(Written(done));
            }
        }
        if (asked.Given.Has("raw") && !isJson)
            await asked.Out.WriteLineAsync("The keys are restored; what they point to was not.");
        return 0;
    }

    /// <summary>What is much, and comes from backups, takes several revisions. It may end on the way.</summary>
    static string Written(RestoreResponse done)
    {
        if (done.Revisions.Count == 0)
            return "Somebody else has done so already. Nothing was written.";
        var part = done.Totals is null ? "Only a part was written. " : "";
        var last = done.Header.Revision;
        return done.Revisions.Count > 1
            ? $"{part}Revisions {Ranges(done.Revisions)}. To undo: store revert {last}, and so on with each of them"
            : $"{part}Revision {last}. To undo: store revert {last}";
    }

    /// <summary>"12 to 14, 16": others may have written in between.</summary>
    static string Ranges(IReadOnlyList<long> revisions)
    {
        var ranges = new List<(long First, long Last)>();
        foreach (var revision in revisions)
            if (ranges.Count > 0 && ranges[^1].Last + 1 == revision)
                ranges[^1] = (ranges[^1].First, revision);
            else
                ranges.Add((revision, revision));
        return string.Join(
            ", ",
            ranges.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First} to {range.Last}")
        );
    }

    static async Task<bool> AgreesAsync(HistoryQuestion asked)
    {
        await asked.Out.WriteAsync("Write as one revision? [y/N] ");
        await asked.Out.FlushAsync();
        return (await asked.In.ReadLineAsync())?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    static bool IsRestore(HistoryQuestion asked) => asked.Given.Has("to") || asked.Given.Has("at");

    static bool CouldDeleteNew(HistoryQuestion asked) => IsRestore(asked) && !asked.Given.Has("only-deleted");

    /// <summary>The answer to a dry run.</summary>
    /// <param name="Kept">The first keys that stay as they are, as they were written last.</param>
    /// <param name="Encrypted">What the values are encrypted with.</param>
    sealed record Plan(
        RestoreResponse First,
        RestoreTotals Totals,
        IReadOnlyList<Change> Kept,
        PlanPrinter Lines,
        IReadOnlySet<(string Folder, string Header)> Encrypted
    )
    {
        public bool TakesAny => Totals is not { Changed: 0, Deleted: 0 };

        public bool IsNothing => Totals.Recreated == 0 && !TakesAny;
    }
}
