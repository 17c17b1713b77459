using System.Net;
using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Informers;

/// <summary>Keeps a store equal to a collection of the API server: lists, watches from there, and never stops
/// trying.</summary>
sealed partial class Reflector<T>(
    KubeApi api,
    string? @namespace,
    string? labels,
    ObjectCache<T> store,
    Action<ObjectKey> changed,
    TimeProvider time,
    ILogger log,
    CacheQuota? quota = null
) : IReflector
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>Bookmarks come about once a minute where anything is written at all; a watch without a line for 90 s is
    /// opened anew.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(90);

    readonly TaskCompletionSource synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    long lastSeen = time.GetTimestamp();
    int failures;

    public string? Namespace => @namespace;

    public string? Refusal { get; private set; }

    public string Kind { get; } = ResourceKind.Of<T>().Kind;

    /// <summary>Completes when the first list is in the store.</summary>
    public Task Synced => synced.Task;

    public TimeSpan Silence => time.GetElapsedTime(Interlocked.Read(ref lastSeen));

    public async Task RunAsync(CancellationToken cancellation)
    {
        OperatorMetrics.CachedObjects.Observe(() => store.Count, Kind);
        OperatorMetrics.WatchSilence.Observe(() => Silence.TotalSeconds, Kind);
        OperatorMetrics.LastWatchEvent.Observe(() => (time.GetUtcNow() - Silence).ToUnixTimeMilliseconds() / 1e3, Kind);
        string? version = null;
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                version ??= await ListAsync(cancellation);
                version = version is null ? null : await WatchAsync(version, cancellation);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
                when (failure is HttpRequestException or IOException or TimeoutException or JsonException)
            {
                // From the last version seen; if the server has forgotten it, it says so, and the next turn lists.
                LogWatchFailed(Kind, failure.Message);
                await PauseAsync(cancellation);
            }
        }
    }

    async Task<string?> ListAsync(CancellationToken cancellation)
    {
        quota?.ResetRejections<T>(@namespace);
        var response = await api.ListAsync<T>(@namespace, labels, fields: null, cancellation, quota: quota);
        if (response.Error is { } error)
        {
            if (IsClosed(error))
                Close(error);
            LogListFailed(Kind, error.ToString());
            await PauseAsync(cancellation);
            return null;
        }

        var (items, version, unreadable) = response.Value!;
        Refusal = null;
        OperatorMetrics.Relists.Increment(Kind);
        var gone = store.Replace(items, version, unreadable, @namespace);
        quota?.KeepOnly<T>(@namespace, key => store.Get(key) is not null);
        foreach (var item in items.Concat(gone))
            Announce(item);
        foreach (var flaw in unreadable)
            Announce(flaw);
        Seen();
        synced.TrySetResult();
        return version;
    }

    bool IsClosed(ApiError error) =>
        @namespace is not null && error.Status is (HttpStatusCode.Forbidden or HttpStatusCode.NotFound);

    /// <summary>A namespace that is watched by its name was deleted, and the operator's rights there with it; or it is
    /// not there yet. The others go on. It is asked for again and again, and goes on when it is there.</summary>
    void Close(ApiError error)
    {
        Refusal = error.ToString();
        // What is left of other kinds belongs to no StoreCluster that anybody looks after.
        if (ObjectReader.IsCustom<T>())
        {
            foreach (var gone in store.Forget(@namespace!))
                Announce(gone);
            quota?.KeepOnly<T>(@namespace, key => store.Get(key) is not null);
        }

        Seen();
        synced.TrySetResult();
    }

    /// <returns>The version to go on from, or null when the server no longer knows it.</returns>
    async Task<string?> WatchAsync(string version, CancellationToken cancellation)
    {
        // Not all at once: the server ends each watch after a different time.
        var seconds = Random.Shared.Next(240, 480);
        using var response = await api.OpenWatchAsync<T>(@namespace, labels, version, seconds, cancellation);
        if (!response.IsSuccessStatusCode)
            return await RefusedAsync(await KubeApi.ReadErrorAsync(response, cancellation), version, cancellation);
        // A server that opens the watch is there, also when it has nothing to tell: of a kind that nobody writes there
        // are no bookmarks either.
        Seen();
        using var stream = await response.Content.ReadAsStreamAsync(cancellation);
        await foreach (var change in WatchReader.ReadAsync<T>(stream, IdleTimeout, time, quota, cancellation))
        {
            if (change.Error is { } error)
                return await RefusedAsync(error, version, cancellation);
            Seen();
            Take(change);
            version = change.ResourceVersion ?? version;
        }

        // There may be room by now, and no watch tells of objects that have not changed.
        return store.OverQuota || quota?.HasUnreported<T>(@namespace) == true ? null : version;
    }

    async Task<string?> RefusedAsync(ApiError error, string version, CancellationToken cancellation)
    {
        LogWatchFailed(Kind, error.ToString());
        if (IsClosed(error))
        {
            Close(error);
            await PauseAsync(cancellation);
            return null;
        }

        // 410 as a status or as a line in the stream; 504 and its like mean try again.
        if (error.Gone || error.Status == HttpStatusCode.BadRequest)
            return null;
        await PauseAsync(cancellation);
        return version;
    }

    void Take(WatchEvent<T> change)
    {
        if (change.Read.Flaw is { } flaw)
        {
            if (change.IsDeletion)
            {
                quota?.Free<T>(flaw.Key);
                store.Remove(flaw);
            }
            else
                store.Reject(flaw);
            Announce(flaw);
            return;
        }

        if (change.Read.Object is not { } item)
            return;

        if (change.IsDeletion)
        {
            quota?.Free<T>(ObjectKey.Of(item));
            store.Remove(item);
        }
        else
            store.Upsert(item);
        Announce(item);
    }

    /// <summary>Its status says the same, where it has one of ours.</summary>
    void Announce(Unreadable flaw)
    {
        OperatorMetrics.UnreadableObjects.Increment(Kind);
        LogUnreadable(Kind, flaw.Key, flaw.Why);
        if (flaw.Cluster is { } owner)
            changed(owner);
    }

    void Announce(T item)
    {
        if (item is StoreCluster { Flaw: not null })
            OperatorMetrics.UnreadableObjects.Increment(Kind);
        if (store.OwnerOf(item) is { } owner)
            changed(owner);
    }

    void Seen()
    {
        failures = 0;
        Interlocked.Exchange(ref lastSeen, time.GetTimestamp());
    }

    Task PauseAsync(CancellationToken cancellation)
    {
        var jitter = 0.5 + Random.Shared.NextDouble() / 2;
        return Task.Delay(jitter * ExponentialBackoff.Delay(++failures, firstMilliseconds: 200), time, cancellation);
    }

    [LoggerMessage(LogLevel.Warning, "watch of {Kind} ended: {Error}; trying again")]
    partial void LogWatchFailed(string kind, string error);

    [LoggerMessage(LogLevel.Warning, "list of {Kind} failed: {Error}; trying again")]
    partial void LogListFailed(string kind, string error);

    [LoggerMessage(LogLevel.Warning, "{Kind} {Entity} cannot be read: {Why}; all others are looked after")]
    partial void LogUnreadable(string kind, ObjectKey entity, string why);
}

/// <summary>A reflector whatever its kind: what health and start-up ask of it.</summary>
interface IReflector
{
    string Kind { get; }

    /// <summary>Null when all are watched.</summary>
    string? Namespace { get; }

    /// <summary>Why nothing of the namespace can be read; null when it can.</summary>
    string? Refusal { get; }
    Task Synced { get; }
    TimeSpan Silence { get; }

    Task RunAsync(CancellationToken cancellation);
}
