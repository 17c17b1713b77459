using System.Text.Json.Nodes;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Cli.Suggestions;
using Store.Kubernetes.Undo;
using Store.Protocol;

namespace Store.Cli.Keys;

/// <summary>Prints the plan for Kubernetes objects, prompts for confirmation and applies the plan.</summary>
sealed class ObjectUndoWorkflow(HistoryInvocation run)
{
    const int LabelWidth = 13;

    readonly bool isJson = run.IsJson;

    /// <summary>Returns the exit code, which is 0 only for a dry run or a complete restore.</summary>
    public async Task<int> RunAsync(ObjectUndoRequest request)
    {
        using var server = KubeconfigOptions.Open(run.Parsed);
        var restore = new ObjectUndo(run.Connection, run.Connection.Commands, server);
        var plan = await restore.PlanAsync(request, CancellationToken.None);
        if (run.Has(KeyUndoWorkflow.DryRun))
        {
            Print(plan);
            return 0;
        }
        if (await ConfirmAsync(restore, plan) is not { } confirmed)
        {
            await run.Out.WriteLineAsync("Nothing was written.");
            return 1;
        }
        plan = confirmed;
        var writes = plan.Objects.Count(planned => planned.IsWrite);
        var (failed, skipped) = await ApplyAsync(restore, plan);
        var unrestorable = plan.Objects.Count(planned => planned.Action == ObjectAction.Unrestorable);
        if (!isJson && writes > 0)
            await run.Out.WriteLineAsync(
                $"Restored {writes - skipped - failed} of {writes - skipped + unrestorable} objects."
            );
        if (failed > 0)
            await run.Error.WriteLineAsync(
                "store restore: the restore is incomplete; fix the reported causes, and run the command again"
                    + (
                        request.SelectsPreviousVersion ? $" with --at {plan.To.Revision} instead of --previous"
                        : request.To is null ? " to continue"
                        : $" with --at {plan.To.Revision} to continue"
                    )
            );
        else if (unrestorable > 0)
            await run.Error.WriteLineAsync("store restore: the objects marked unrestorable were not restored");
        return failed + unrestorable == 0 ? 0 : 1;
    }

    /// <summary>
    /// Returns the plan to apply, or <c>null</c> if the user declines. A correction writes, so it needs consent too.
    /// </summary>
    async Task<ObjectUndoPlan?> ConfirmAsync(ObjectUndo restore, ObjectUndoPlan plan)
    {
        var prompts = !run.Has(Vocabulary.Yes);
        if (prompts && !Confirm(plan))
            return null;
        var corrected = await restore.CorrectAsync(plan, CancellationToken.None);
        if (prompts && corrected is null)
            return plan;
        if (prompts)
            await run.Error.WriteLineAsync("The decrypted object shows that its deletion began earlier.");
        return Confirm(corrected ?? plan) ? corrected ?? plan : null;
    }

    bool Confirm(ObjectUndoPlan plan)
    {
        Print(plan);
        return !plan.Objects.Any(planned => planned.IsWrite) || run.Confirm("Apply these changes?");
    }

    async Task<(int Failed, int Skipped)> ApplyAsync(ObjectUndo restore, ObjectUndoPlan plan)
    {
        var (failed, skipped) = (0, 0);
        var control = new UndoControl(
            (key, reason) => run.Error.WriteLineAsync($"Waiting for {ObjectText.Title(key)}: {reason}"),
            CancellationToken.None
        );
        await foreach (var result in restore.ApplyAsync(plan, control, CancellationToken.None))
        {
            failed += result.Error is null ? 0 : 1;
            skipped += result.IsSkipped ? 1 : 0;
            var status =
                result.Error is not null ? "failed"
                : result.IsSkipped ? "skipped"
                : "restored";
            Print(result.Planned, status, [.. result.Notes, .. Optional(result.Error)]);
        }
        return (failed, skipped);
    }

    void Print(ObjectUndoPlan plan)
    {
        var text = isJson ? run.Error : run.Out;
        text.WriteLine($"Restoring to revision {TimeFormat.Format(plan.To)} through {plan.Server}:");
        var listsAll = isJson || run.Has(KeyUndoWorkflow.DryRun);
        foreach (var planned in plan.Objects.Where(planned => listsAll || planned.Action != ObjectAction.Omit))
            Print(planned, Label(planned.Action), planned.Notes);
        var counts = plan.Objects.CountBy(planned => planned.Action).OrderBy(count => count.Key);
        text.WriteLine(
            plan.Objects.Count == 0
                ? "No selected object has been changed or deleted since then."
                : $"Plan: {string.Join(", ", counts.Select(count => $"{count.Value} {Label(count.Key)}"))}."
        );
        var omitted = plan
            .Objects.Where(planned => planned.Action == ObjectAction.Omit)
            .CountBy(planned => planned.Key.Resource);
        if (!listsAll && omitted.Select(each => $"{each.Value} {each.Key}").ToList() is [_, ..] types)
            text.WriteLine(
                "Runtime state is omitted, and --dry-run lists it:"
                    + $" {ControlCharacters.Escape(string.Join(", ", types))}."
            );
        foreach (var warning in plan.Warnings)
            text.WriteLine($"Warning: {ControlCharacters.Escape(warning)}");
    }

    void Print(PlannedObject planned, string status, IReadOnlyList<string> notes) =>
        run.Out.WriteLine(
            isJson
                ? new JsonObject
                {
                    ["key"] = planned.Key.ToString(),
                    ["status"] = status,
                    ["notes"] = new JsonArray([.. notes.Select(note => JsonValue.Create(note))]),
                }.ToJsonString()
                : $"  {status.PadRight(LabelWidth)}{ObjectText.Title(planned.Key)}"
                    + (notes.Count > 0 ? $"  ({ControlCharacters.Escape(string.Join("; ", notes))})" : "")
        );

    static string Label(ObjectAction action) => action.ToString().ToLowerInvariant();

    static string[] Optional(string? text) => text is null ? [] : [text];
}
