using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.Protocol.History;
using Store.Protocol.LocalConsole;
using Store.Protocol.Mvccpb;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Plans and applies restores through the API server. A plan stays in the proxy, so the browser never has unmasked
/// Secrets, and exactly the objects that the user saw are written.
/// </summary>
/// <param name="restore">The restore, or <c>null</c> if no kubeconfig could be loaded.</param>
sealed class ObjectUndoRoutes(ObjectUndo? restore) : IObjectUndoRoutes
{
    const int MaxPlans = 4,
        MaxPreviewBytes = 16 << 20;

    readonly OrderedDictionary<string, ObjectUndoPlan> plans = [];
    int isApplying;

    ObjectUndo Restore =>
        restore ?? throw Error(StatusCode.FailedPrecondition, "run 'store console' again with --kubeconfig");

    public async Task PlanAsync(HttpContext http)
    {
        var exchange = new JsonExchange(http);
        var request = await exchange.ReadAsync<PlanRequest>();
        var plan = await Restore.PlanAsync(
            new()
            {
                To = request.Revision > 0 ? new() { Revision = request.Revision } : null,
                KeyPrefix = request.Prefix.ToStringUtf8(),
                Namespace = request.Namespace.Length > 0 ? request.Namespace : null,
                Keys = [.. request.Keys.Select(key => key.ToStringUtf8())],
                OnlyDeleted = request.OnlyDeleted,
            },
            http.RequestAborted
        );
        if (request.LastEdit)
            plan = await Restore.BeforeLastEditAsync(plan, http.RequestAborted);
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
        if (Interlocked.Exchange(ref isApplying, 1) == 1)
            throw Error(StatusCode.Unavailable, "another restore is running; wait until it has finished");
        try
        {
            await ApplyAsync(Take(request.Plan), exchange);
        }
        finally
        {
            Volatile.Write(ref isApplying, 0);
        }
    }

    async Task ApplyAsync(ObjectUndoPlan plan, JsonExchange exchange)
    {
        var totals = new ApplyProgress
        {
            Done = true,
            Skipped = plan.Objects.Count(planned => planned.Action is ObjectAction.Exists or ObjectAction.Skip),
            Failed = plan.Objects.Count(planned => planned.Action is ObjectAction.Unrestorable),
        };
        await foreach (var result in Restore.ApplyAsync(plan, CancellationToken.None))
        {
            var entry = EntryOf(result.Planned, withPreview: false);
            if (result.IsSkipped)
                totals.Skipped++;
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
                        result.Error is not null ? "failed"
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

    ObjectUndoPlan Take(string id)
    {
        lock (plans)
            return plans.Remove(id, out var plan)
                ? plan
                : throw Error(StatusCode.Aborted, "this plan has been applied or replaced; create a new plan");
    }

    static RpcException Error(StatusCode code, string message) => new(new Status(code, message));
}
