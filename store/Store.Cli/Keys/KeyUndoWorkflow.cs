using System.CommandLine;
using Grpc.Core;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.Keys;

/// <summary>The requests of a restore. The check lets the member reject it before the user is prompted.</summary>
enum KeyUndoStep
{
    Plan,
    Check,
    Apply,
}

/// <summary>
/// Runs the steps that <c>store restore</c> and <c>store revert</c> share: printing the plan, prompting for
/// confirmation and writing the keys.
/// </summary>
/// <param name="restoresAll">
/// Whether the restore runs without --only-deleted. In that case, the output suggests options that restore fewer keys.
/// </param>
/// <param name="send">A function that sends the request for a step, given the revision of the plan or 0.</param>
sealed class KeyUndoWorkflow(
    HistoryInvocation run,
    bool restoresAll,
    Func<KeyUndoStep, long, IAsyncEnumerable<RestoreResponse>> send
)
{
    public static readonly Option<bool> DryRun =
            new("--dry-run") { Description = "Print the full plan without writing. Fails if the restore would." },
        Raw = new("--raw") { Description = "Write the keys of Kubernetes objects directly, bypassing the API server." };

    readonly bool isJson = run.IsJson,
        isDryRun = run.Has(DryRun),
        isConfirmed = run.Has(Vocabulary.Yes);

    /// <summary>Returns the number of revisions that the latest plan needs.</summary>
    public Func<int> CountRevisions { get; init; } = () => 1;

    /// <param name="onObject">Takes over if the plan contains a Kubernetes object and --raw is not set.</param>
    /// <param name="findSelected">
    /// Returns an existing object among the selected keys. It can be terminating, unfinished or without its dependents,
    /// although no key needs to be written.
    /// </param>
    public async Task<int> RunAsync(
        Func<KubernetesKey?, Task<int>> onObject,
        Func<Task<KubernetesKey?>>? findSelected = null
    )
    {
        while (true)
        {
            var (plan, found) = await ReadPlanAsync();
            if (plan is null || (plan is { IsEmpty: true, Totals.Ephemeral: > 0 } && !run.Has(Raw)))
                return await onObject(found);
            if (plan.IsEmpty && !run.Has(Raw) && findSelected is not null && await findSelected() is { } selected)
                return await onObject(selected);
            if (!isDryRun && !plan.IsEmpty)
                await send(KeyUndoStep.Check, 0).CountAsync();
            if (!isJson)
                await PrintAsync(plan);
            // A dry run is checked after its plan is printed, so that a user without write permission can see it.
            if (isDryRun && !plan.IsEmpty)
                await send(KeyUndoStep.Check, 0).CountAsync();
            if (isDryRun || plan.IsEmpty)
                return 0;
            if (!isConfirmed && !Confirm())
                return 1;
            try
            {
                await ApplyAsync(plan);
                return 0;
            }
            catch (ClientException exception)
                when (!isConfirmed && exception.InnerException is RpcException { StatusCode: StatusCode.Aborted })
            {
                await run.Out.WriteLineAsync(
                    "Nothing was written, because keys changed after the plan was computed. The new plan is:"
                );
            }
        }
    }

    /// <summary>Returns the plan, or else the first Kubernetes object that requires the API server.</summary>
    async Task<(Plan? Plan, KubernetesKey? Object)> ReadPlanAsync()
    {
        var printer = new PlanPrinter(run.Out, printsAll: isDryRun);
        var warning = new EncryptionKeyWarning(run);
        RestoreResponse? first = null,
            last = null;
        await foreach (var response in send(KeyUndoStep.Plan, 0))
        {
            first = first ?? response;
            last = response;
            if (
                !run.Has(Raw)
                && response.Changes.Select(change => change.ObjectKey()).OfType<KubernetesKey>().FirstOrDefault()
                    is { } found
            )
                return (null, found);
            await warning.PrintAsync(response.Changes);
            run.Masked(response);
            if (isDryRun && isJson)
                run.WriteJson(response);
            else
                printer.Add(response.Changes);
        }
        return (new(first!.Header.Revision, first.To, last!.Totals, last.Kept, printer), null);
    }

    async Task PrintAsync(Plan plan)
    {
        if (plan.To.Source == Source.Backup)
            await run.Out.WriteLineAsync($"Restoring to revision {TimeFormat.Format(plan.To)}.");
        var listsKeys = isDryRun || !isConfirmed;
        if (listsKeys)
            plan.Printer.Flush();
        var summary = new PlanSummary(plan.Totals, plan.Kept, listsKeys ? null : plan.Printer);
        var suggestion = plan.IsEmpty && plan.Totals.Kept == 0 ? await KeySuggestions.FindAsync(run) : "";
        await run.Out.WriteLineAsync(summary.Format(suggestsDeleteNew: restoresAll) + suggestion);
        foreach (var line in summary.DescribeLaterDeletions(RevertCommandOf))
            await run.Out.WriteLineAsync(line);
        if (listsKeys && restoresAll && plan is { Totals.Recreated: > 0, Overwrites: true })
            await run.Out.WriteLineAsync(
                plan.Printer.SingleDeletionRevision is { } revision
                    ? $"To undo only the deletion: {run.Commands.Restore(DeletionAt(revision))}"
                    : "To restore only deleted keys, add --only-deleted"
            );
    }

    /// <summary>Reverting the revision would also undo its changes outside the selected keys.</summary>
    UndoSelection DeletionAt(long revision) =>
        new(run.Keys)
        {
            At = revision - 1,
            Until = revision,
            OnlyDeleted = true,
            Raw = run.Has(Raw),
        };

    string RevertCommandOf(long revision) => run.Commands.Revert(revision, run.Has(Raw));

    bool Confirm()
    {
        var revisions = CountRevisions();
        if (run.Confirm($"Apply these changes as {(revisions == 1 ? "one revision" : $"{revisions} revisions")}?"))
            return true;
        run.Out.WriteLine("Nothing was written.");
        return false;
    }

    async Task ApplyAsync(Plan plan)
    {
        if (isJson)
        {
            await run.WriteJsonAsync(send(KeyUndoStep.Apply, plan.Revision));
            return;
        }
        await foreach (var result in send(KeyUndoStep.Apply, plan.Revision))
        {
            // The totals can differ from the plan, because the restore keeps keys that were created while the
            // confirmation prompt was open.
            if (result.Totals is { } totals && !totals.Equals(plan.Totals))
                await run.Out.WriteLineAsync(
                    "Keys changed after the plan was computed. " + new PlanSummary(totals, [], null).Format(restoresAll)
                );
            await run.Out.WriteLineAsync(Describe(result));
        }
        if (run.Has(Raw))
            await run.Out.WriteLineAsync(
                "The keys were restored, but any external resources that they refer to were not."
            );
    }

    /// <summary>
    /// Describes the result of a restore. A large restore from backups is written in several revisions, so it can fail
    /// partway through.
    /// </summary>
    string Describe(RestoreResponse result)
    {
        if (result.Revisions.Count == 0)
            return "Another client has already made these changes. Nothing was written.";
        var partial = result.Totals is null ? "Only some of the changes were written. " : "";
        var last = result.Header.Revision;
        return result.Revisions.Count > 1
            ? $"{partial}Wrote revisions {Ranges(result.Revisions)}. To undo, revert each revision, starting with:"
                + $" {RevertCommandOf(last)}"
            : $"{partial}Wrote revision {last}. To undo: {RevertCommandOf(last)}";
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
        PlanPrinter Printer
    )
    {
        public bool Overwrites => Totals is not { Changed: 0, Deleted: 0 };

        public bool IsEmpty => Totals.Recreated == 0 && !Overwrites;
    }
}
