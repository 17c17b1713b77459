using System.CommandLine;
using Grpc.Core;
using Store.Agent;
using Store.History.KubernetesRestore;
using Store.Protocol.History;

namespace Store.History.Cli;

/// <summary>The steps of `store restore` and `store revert`: print the plan, ask for confirmation, write.</summary>
/// <param name="restoresAll">A restore without --only-deleted, for which narrower options are suggested.</param>
/// <param name="send">Requests the plan if its argument is null, and else applies the plan of that revision.</param>
sealed class RestoreWorkflow(
    HistoryInvocation run,
    bool restoresAll,
    Func<long?, IAsyncEnumerable<RestoreResponse>> send
)
{
    public static readonly Option<bool> DryRun = new("--dry-run") { Description = "Print the whole plan and exit." },
        Yes = new("--yes") { Description = "Do not ask for confirmation." },
        Raw = new("--raw") { Description = "Write Kubernetes keys (/registry/) directly, bypassing the API server." };

    readonly bool isJson = run.IsJson,
        isDryRun = run.Has(DryRun),
        isConfirmed = run.Has(Yes);

    public async Task<int> RunAsync()
    {
        while (true)
        {
            var plan = await ReadPlanAsync();
            if (!isJson)
                await PrintAsync(plan);
            if (isDryRun || plan.IsEmpty)
                return 0;
            await plan.Encrypted.RequireCurrentKeyAsync(run.Connection);
            if (!isConfirmed && !Confirm())
                return 1;
            try
            {
                await ApplyAsync(plan);
                return 0;
            }
            catch (BackupException exception)
                when (!isConfirmed && exception.InnerException is RpcException { StatusCode: StatusCode.Aborted })
            {
                await run.Out.WriteLineAsync("Keys have changed meanwhile, and nothing was written. The new plan:");
            }
        }
    }

    async Task<Plan> ReadPlanAsync()
    {
        var (printer, encrypted) = (new PlanPrinter(run.Out, printsAll: isDryRun), new EncryptedValues());
        RestoreResponse? first = null,
            last = null;
        await foreach (var response in send(null))
        {
            (first, last) = (first ?? response, response);
            encrypted.Add(response.Changes);
            if (isDryRun && isJson)
                run.WriteJson(response);
            else
                printer.Add(response.Changes);
        }
        return new(first!.Header.Revision, first.To, last!.Totals, last.Kept, printer, encrypted);
    }

    async Task PrintAsync(Plan plan)
    {
        if (plan.To.Source == Source.Backup)
            await run.Out.WriteLineAsync($"To revision {PointInTimeSyntax.Format(plan.To)}.");
        var listsKeys = isDryRun || !isConfirmed;
        if (listsKeys)
            plan.Printer.Flush();
        var summary = new PlanSummary(plan.Totals, plan.Kept, listsKeys ? null : plan.Printer);
        var suggestion = plan.IsEmpty && plan.Totals.Kept == 0 ? await KeySuggestions.FindAsync(run) : "";
        await run.Out.WriteLineAsync(summary.Format(suggestsDeleteNew: restoresAll) + suggestion);
        foreach (var line in summary.DeletedAgain())
            await run.Out.WriteLineAsync(line);
        if (listsKeys && restoresAll && plan is { Totals.Recreated: > 0, Overwrites: true })
            await run.Out.WriteLineAsync(
                plan.Printer.OnlyDeletion is { } revision
                    ? $"To undo only the deletion: store revert {revision}"
                    : "To put back only what was deleted: add --only-deleted"
            );
    }

    bool Confirm()
    {
        run.Out.Write("Write as one revision? [y/N] ");
        run.Out.Flush();
        if (Console.ReadLine()?.Trim().ToUpperInvariant() is "Y" or "YES")
            return true;
        run.Out.WriteLine("Nothing was written.");
        return false;
    }

    async Task ApplyAsync(Plan plan)
    {
        if (isJson)
        {
            await run.WriteJsonAsync(send(plan.Revision));
            return;
        }
        await foreach (var result in send(plan.Revision))
        {
            // Keys that were created while the prompt was open are kept.
            if (result.Totals is { } totals && !totals.Equals(plan.Totals))
                await run.Out.WriteLineAsync(
                    "Keys have changed meanwhile. " + new PlanSummary(totals, [], null).Format(restoresAll)
                );
            await run.Out.WriteLineAsync(Describe(result));
        }
        if (run.Has(Raw))
            await run.Out.WriteLineAsync("The keys are restored; what they point to was not.");
    }

    /// <summary>A large restore from backups takes several revisions, and can fail between them.</summary>
    static string Describe(RestoreResponse result)
    {
        if (result.Revisions.Count == 0)
            return "Somebody else has done so already. Nothing was written.";
        var partial = result.Totals is null ? "Only a part was written. " : "";
        var last = result.Header.Revision;
        return result.Revisions.Count > 1
            ? $"{partial}Revisions {Ranges(result.Revisions)}. To undo: store revert {last},"
                + " and so on with each of them"
            : $"{partial}Revision {last}. To undo: store revert {last}";
    }

    /// <summary>Formats ascending revisions as "12 to 14, 16".</summary>
    static string Ranges(IEnumerable<long> revisions) =>
        string.Join(
            ", ",
            revisions
                .Index()
                .GroupBy(revision => revision.Item - revision.Index, revision => revision.Item)
                .Select(range => range.Count() == 1 ? $"{range.First()}" : $"{range.First()} to {range.Last()}")
        );

    /// <summary>The result of a dry run at <paramref name="Revision"/>.</summary>
    sealed record Plan(
        long Revision,
        ResolvedRevision To,
        RestoreTotals Totals,
        IReadOnlyList<Change> Kept,
        PlanPrinter Printer,
        EncryptedValues Encrypted
    )
    {
        public bool Overwrites => Totals is not { Changed: 0, Deleted: 0 };

        public bool IsEmpty => Totals.Recreated == 0 && !Overwrites;
    }
}
