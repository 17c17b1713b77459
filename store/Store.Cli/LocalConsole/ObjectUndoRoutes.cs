using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Cli.Connections;
using Store.Cli.Keys;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.Protocol.History;
using Store.Protocol.LocalConsole;
using Store.Protocol.Mvccpb;
using Store.State.History;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Plans and applies restores through the API server. A plan stays in the proxy, so the browser never has unmasked
/// Secrets, and exactly the objects that the user saw are written.
/// </summary>
/// <param name="restore">The restore, or <c>null</c> if no kubeconfig could be loaded.</param>
sealed class ObjectUndoRoutes(MemberConnection connection, ObjectUndo? restore) : IObjectUndoRoutes
{
    const int MaxPlans = 4,
        MaxPreviewBytes = 16 << 20;

    readonly OrderedDictionary<string, ObjectUndoPlan> plans = [];

    /// <summary>The plans that are being applied. No two of them write the same object.</summary>
    readonly Dictionary<string, (HashSet<KubernetesKey> Keys, CancellationTokenSource Stop)> running = new(
        StringComparer.Ordinal
    );

    ObjectUndo Restore =>
        restore ?? throw Error(StatusCode.FailedPrecondition, "run 'store console' again with --kubeconfig");

    public async Task PlanAsync(HttpContext http)
    {
        var exchange = new JsonExchange(http);
        var request = await exchange.ReadAsync<PlanRequest>();
        var plan = await Restore.PlanAsync(
            request.Group is { } group ? await SelectAsync(group) : Select(request),
            http.RequestAborted
        );
        var response = new PlanResponse
        {
            Plan = Keep(plan),
            Revision = plan.To.Revision,
            TimeMs = plan.To.TimeMs,
            Warnings = { plan.Warnings },
        };
        var previewBytes = 0L;
        foreach (var planned in plan.Objects)
        {
            response.Objects.Add(EntryOf(planned, withPreview: planned.IsWrite && previewBytes < MaxPreviewBytes));
            previewBytes += response.Objects[^1].CalculateSize();
        }
        await exchange.RespondAsync(response);
    }

    /// <summary>Applies a plan. Closing the page does not interrupt it, which would leave half a namespace.</summary>
    public async Task ApplyAsync(HttpContext http)
    {
        var exchange = new JsonExchange(http);
        var request = await exchange.ReadAsync<ApplyRequest>();
        using var stop = new CancellationTokenSource();
        var plan = Start(request, stop);
        try
        {
            await ApplyAsync(plan, exchange, stop.Token);
        }
        finally
        {
            lock (plans)
                running.Remove(request.Plan);
        }
    }

    public async Task CancelAsync(HttpContext http)
    {
        var exchange = new JsonExchange(http);
        var request = await exchange.ReadAsync<CancelRequest>();
        Cancel(request.Plan);
        await exchange.RespondAsync(request);
    }

    static ObjectUndoRequest Select(PlanRequest request) =>
        new()
        {
            To = request.Revision > 0 ? new() { Revision = request.Revision } : null,
            KeyPrefix = request.Prefix.ToStringUtf8(),
            Namespace = request.Namespace.Length > 0 ? request.Namespace : null,
            Keys = [.. request.Keys.Select(key => key.ToStringUtf8())],
            OnlyDeleted = request.OnlyDeleted,
        };

    /// <summary>
    /// Selects the causes of a group's deletions, whose dependents the restore finds. If there are too many to list,
    /// it selects what the suggested command does.
    /// </summary>
    async Task<ObjectUndoRequest> SelectAsync(ChangeGroup group)
    {
        var request = new ObjectUndoRequest
        {
            To = new() { Revision = group.RestoreRevision },
            KeyPrefix = group.Prefix.ToStringUtf8(),
            Namespace = group.Namespace.Length > 0 ? group.Namespace : null,
            Keys = [.. group.Causes.Select(cause => cause.Key.ToStringUtf8())],
            OnlyDeleted = true,
        };
        if (request.Keys.Count > 0)
            return request;
        var selection = UndoSelection.Undoing(group, KeySelection.OfPrefix(group.Prefix))
            ?? throw Error(StatusCode.FailedPrecondition, "these deletions can only be restored one at a time");
        if (selection.Until is not { } until)
            return request with { Resources = selection.Resources };
        var (keys, _) = await DeletedKeysUndo.FindAsync(
            connection,
            selection.Keys,
            request.To,
            new() { Revision = until },
            isShallow: false
        );
        return keys.Count > 0
            ? request with
            {
                Resources = selection.Resources,
                Keys = [.. keys.Select(key => key.ToStringUtf8())],
            }
            : throw Error(StatusCode.FailedPrecondition, "no object was deleted in that period");
    }

    async Task ApplyAsync(ObjectUndoPlan plan, JsonExchange exchange, CancellationToken stop)
    {
        var control = new UndoControl(
            (key, reason) =>
                exchange.SendAsync(
                    new ApplyProgress
                    {
                        Key = ByteString.CopyFromUtf8($"{key}"),
                        Outcome = "waiting",
                        Message = reason,
                    }
                ),
            stop
        );
        var totals = new ApplyProgress
        {
            Done = true,
            Skipped = plan.Objects.Count(planned => planned.Action is ObjectAction.Exists or ObjectAction.Skip),
            Failed = plan.Objects.Count(planned => planned.Action is ObjectAction.Unrestorable),
        };
        await foreach (var result in Restore.ApplyAsync(plan, control, CancellationToken.None))
        {
            var entry = EntryOf(result.Planned, withPreview: false);
            if (result.IsSkipped)
                totals.Skipped++;
            else if (result.IsCanceled)
                totals.Canceled++;
            else if (result.Error is null)
                totals.Restored++;
            else
                totals.Failed++;
            await exchange.SendAsync(
                new ApplyProgress
                {
                    Key = entry.Key,
                    Kind = entry.Kind,
                    Namespace = entry.Namespace,
                    Name = entry.Name,
                    Outcome =
                        result.IsCanceled ? "canceled"
                        : result.Error is not null ? "failed"
                        : result.IsSkipped ? "skipped"
                        : result.Planned.IsCreation ? "created"
                        : "updated",
                    Message = result.Error ?? string.Join("; ", result.Notes),
                }
            );
        }
        await exchange.SendAsync(totals);
    }

    static PlanEntry EntryOf(PlannedObject planned, bool withPreview)
    {
        var entry = new PlanEntry
        {
            Key = ByteString.CopyFromUtf8(planned.Key.ToString()),
            Action = planned.Action switch
            {
                ObjectAction.Create => "create",
                ObjectAction.Check => "check",
                ObjectAction.Omit => "omit",
                ObjectAction.Unrestorable => "unrestorable",
                _ => planned.IsWrite ? "update" : "skip",
            },
            Kind = KubernetesObject.Read(planned.Restored ?? planned.Current ?? ByteString.Empty)?.Kind()
                ?? planned.Key.Resource.BuiltInKind()
                ?? planned.Key.Resource.ToString(),
            Namespace = planned.Key.Namespace ?? "",
            Name = planned.Key.Name,
            Note = string.Join("; ", planned.Notes),
        };
        if (withPreview && planned.Restored is not null)
        {
            var change = new Change { Before = KeyValueOf(planned.Current), After = KeyValueOf(planned.Restored) };
            DisplayValues.Convert(change, ValueDisplay.MaskedYaml);
            // A value that was not converted was not masked either.
            if (change.Kubernetes)
                (entry.Before, entry.After) = (
                    change.Before?.Value.ToStringUtf8() ?? "",
                    change.After!.Value.ToStringUtf8()
                );
        }
        return entry;

        KeyValue? KeyValueOf(ByteString? value) => value is null ? null : new() { Key = entry.Key, Value = value };
    }

    string Keep(ObjectUndoPlan plan)
    {
        var id = RandomNumberGenerator.GetHexString(16, lowercase: true);
        lock (plans)
        {
            if (plans.Count == MaxPlans)
                plans.RemoveAt(0);
            plans.Add(id, plan);
        }
        return id;
    }

    /// <summary>A rejected request leaves its plan in place, so the user can correct the selection.</summary>
    ObjectUndoPlan Start(ApplyRequest request, CancellationTokenSource stop)
    {
        lock (plans)
        {
            if (!plans.TryGetValue(request.Plan, out var whole))
                throw Error(StatusCode.Aborted, "this plan has been applied or replaced; create a new plan");
            var plan = whole.Without(
                request.Excluded.Select(key => key.ToStringUtf8()).ToHashSet(StringComparer.Ordinal)
            );
            var keys = plan.Objects.Where(planned => planned.IsWrite).Select(planned => planned.Key).ToHashSet();
            if (running.Values.SelectMany(other => other.Keys).FirstOrDefault(keys.Contains) is { } shared)
                throw Error(
                    StatusCode.FailedPrecondition,
                    $"another restore is writing {ObjectText.Title(shared)}; wait until it has finished"
                );
            plans.Remove(request.Plan);
            running.Add(request.Plan, (keys, stop));
            return plan;
        }
    }

    void Cancel(string id)
    {
        lock (plans)
            if (!plans.Remove(id) && running.TryGetValue(id, out var run))
                run.Stop.Cancel();
    }

    static RpcException Error(StatusCode code, string message) => new(new Status(code, message));
}
