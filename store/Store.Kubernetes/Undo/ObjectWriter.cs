using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>The outcome of creating or replacing an object.</summary>
/// <param name="Response">The API server's last response.</param>
/// <param name="IsOwn">Whether a restore wrote the object, so that its ownership must be restored next.</param>
sealed record WriteOutcome(ApiResponse Response, bool IsOwn, string? Error);

/// <summary>Creates and replaces single objects through the API server.</summary>
sealed class ObjectWriter(
    ApiServer server,
    ObjectUndoRequest request,
    UndoControl control,
    CancellationToken cancellation
)
{
    /// <summary>How long the API server may take to serve a restored CRD. With several servers, it waits 5 s.</summary>
    static readonly TimeSpan EstablishTimeout = TimeSpan.FromSeconds(20);

    static readonly TimeSpan QuotaTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Shorter waits are normal, and are not reported.</summary>
    static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(1);

    readonly Stopwatch waited = new();
    ApiType? awaited;
    (KubernetesKey Key, string Reason)? reported;

    public async Task<WriteOutcome> CreateAsync(EarlierObject restored, PlannedObject planned, List<string> notes)
    {
        var body = ServerManagedFields.ForCreate(restored.Key, restored.Resource);
        Ownership.MarkUnfinished(body);
        if (planned.DropsVolume)
            (body["spec"] as JsonObject)?.Remove("volumeName");
        if (planned.KeepsClaim)
            body["spec"]!["claimRef"]!["uid"] = restored.Resource.Text("spec", "claimRef", "uid");
        while (true)
        {
            var response = await Retries.SendAsync(
                server,
                restored.Request(HttpMethod.Post, body, request.User),
                cancellation
            );
            if (response.Status == HttpStatusCode.Conflict && response.Body.Text("reason") == "AlreadyExists")
            {
                if (await ResolveConflictAsync(restored, notes) is { } outcome)
                    return outcome;
            }
            else if (
                response.Status == HttpStatusCode.NotFound
                && restored.Key.Resource.IsCustom
                && await PauseAsync(EstablishTimeout, restored, "the API server does not serve its CRD yet")
            )
                continue;
            else if (ServiceAddresses.RemoveRejected(restored, body, response) is { Count: > 0 } taken)
                notes.AddRange(taken.Select(value => $"{value} is no longer available, and was allocated again"));
            else
                return OutcomeOf(response);
        }
    }

    public async Task<WriteOutcome> ReplaceAsync(EarlierObject restored) =>
        OutcomeOf(
            await Retries.UpdateAsync(
                server,
                restored.Path,
                live =>
                    restored.Request(
                        HttpMethod.Put,
                        ServerManagedFields.ForUpdate(restored.Key, restored.Resource, live),
                        request.User
                    ),
                cancellation
            )
        );

    /// <summary>
    /// Waits until a quota's status has its limits, because admission enforces only those. Returns the reason for a
    /// failure, or <c>null</c>.
    /// </summary>
    public async Task<string?> AwaitQuotaAsync(EarlierObject quota)
    {
        const string reason = "it was written, but is not enforced yet; check that kube-controller-manager is running";
        for (var elapsed = Stopwatch.StartNew(); elapsed.Elapsed < QuotaTimeout; )
        {
            var live = await Retries.UpdateAsync(server, quota.Path, _ => null, cancellation);
            if (!live.IsSuccess)
                return live.Message;
            if (JsonNode.DeepEquals(live.Body.At("spec", "hard"), live.Body.At("status", "hard")))
                return null;
            if (!await DelayAsync(elapsed.Elapsed, quota.Key, reason))
                break;
        }
        return reason;
    }

    /// <summary>Handles an object that is in the way. Returns <c>null</c> to attempt the creation again.</summary>
    async Task<WriteOutcome?> ResolveConflictAsync(EarlierObject restored, List<string> notes)
    {
        var live = await server.GetAsync(restored.Path, cancellation);
        if (live.Status == HttpStatusCode.NotFound || live.Body.IsTerminating())
            return await PauseAsync(request.Timeout, restored, StillTerminating(live.Body))
                ? null
                : new(live, IsOwn: false, StillTerminating(live.Body));
        if (!live.IsSuccess)
            return OutcomeOf(live);
        if (ObjectPlanner.IsPlaceholder(restored.Key, live.Body))
            return await ReplaceAsync(restored);
        // The object is the restore's own if the response to an earlier attempt was lost.
        var isOwn = Ownership.IsUnfinished(live.Body);
        if (!isOwn)
            notes.Add("another client has created it, and it is left unchanged");
        return new(live, isOwn, Error: null);
    }

    /// <summary>Waits briefly, unless the restore has already waited that long for this resource type.</summary>
    async Task<bool> PauseAsync(TimeSpan limit, EarlierObject restored, string reason)
    {
        if (awaited != restored.Type)
            waited.Restart();
        awaited = restored.Type;
        return waited.Elapsed < limit && await DelayAsync(waited.Elapsed, restored.Key, reason);
    }

    /// <summary>Reports each new reason once. Returns <c>false</c> if the user has stopped the restore.</summary>
    async Task<bool> DelayAsync(TimeSpan elapsed, KubernetesKey key, string reason)
    {
        if (elapsed >= ReportDelay && reported != (key, reason))
        {
            reported = (key, reason);
            await control.ReportWaitAsync(key, ControlCharacters.Escape(reason));
        }
        await Task.Delay(Retries.Interval, cancellation);
        return !control.Stop.IsCancellationRequested;
    }

    static string StillTerminating(JsonNode? live)
    {
        var causes = ObjectText.DeletionBlockers(live);
        return $"it is still terminating ({string.Join("; ", causes.DefaultIfEmpty("no cause is reported"))})";
    }

    static WriteOutcome OutcomeOf(ApiResponse response) =>
        new(response, response.IsSuccess, response.IsSuccess ? null : response.Message);
}
