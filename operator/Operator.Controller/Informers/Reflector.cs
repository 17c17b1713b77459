using System.Net;
using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;

namespace Operator.Controller.Informers;

/// <summary>
/// Keeps a cache in sync with a collection on the API server. The reflector lists the collection, then watches for
/// changes from the resource version of the list. Failures are retried indefinitely.
/// </summary>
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
    /// <summary>
    /// How long a watch may receive no events before it is reopened. The API server sends a bookmark about once a
    /// minute, but only if there have been writes.
    /// </summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(90);

    readonly TaskCompletionSource synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    long lastSeen = time.GetTimestamp();
    int failures;

    public string? Namespace => @namespace;

    public string? AccessError { get; private set; }

    public string Kind { get; } = ResourceKind.Of<T>().Kind;

    /// <summary>Completes when the first list has been stored in the cache.</summary>
    public Task Synced => synced.Task;

    public TimeSpan IdleTime => time.GetElapsedTime(Interlocked.Read(ref lastSeen));

    public async Task RunAsync(CancellationToken cancellation)
    {
        OperatorMetrics.CachedObjects.Observe(() => store.Count, Kind);
        OperatorMetrics.WatchIdleTime.Observe(() => IdleTime.TotalSeconds, Kind);
        OperatorMetrics.LastWatchEvent.Observe(
            () => (time.GetUtcNow() - IdleTime).ToUnixTimeMilliseconds() / 1e3,
            Kind
        );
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
                // The watch resumes from the last version seen. If that version has expired, the server reports it, and
                // the next iteration relists.
                LogWatchFailed(Kind, failure.Message);
                await BackOffAsync(cancellation);
            }
        }
    }

    async Task<string?> ListAsync(CancellationToken cancellation)
    {
        quota?.ResetRejections<T>(@namespace);
        var response = await api.ListAsync<T>(@namespace, labels, fields: null, cancellation, quota: quota);
        if (response.Error is { } error)
        {
            if (IsNamespaceUnavailable(error))
                MarkNamespaceUnavailable(error);
            LogListFailed(Kind, error.ToString());
            await BackOffAsync(cancellation);
            return null;
        }

        var (items, version, unreadable) = response.Value!;
        AccessError = null;
        OperatorMetrics.Relists.Increment(Kind);
        var removed = store.Replace(items, version, unreadable, @namespace);
        quota?.ReleaseMissing<T>(@namespace, key => store.Get(key) is not null);
        foreach (var item in items.Concat(removed))
            Notify(item);
        foreach (var entry in unreadable)
            Notify(entry);
        RecordActivity();
        synced.TrySetResult();
        return version;
    }

    bool IsNamespaceUnavailable(ApiError error) =>
        @namespace is not null && error.Status is (HttpStatusCode.Forbidden or HttpStatusCode.NotFound);

    /// <summary>
    /// Handles a configured namespace that does not exist yet, or that was deleted along with the operator's
    /// permissions in it. Other namespaces are unaffected. The list request is retried until the namespace is
    /// available.
    /// </summary>
    void MarkNamespaceUnavailable(ApiError error)
    {
        AccessError = error.ToString();
        // Objects of other kinds can stay cached, because their StoreClusters are no longer reconciled.
        if (ObjectReader.IsCustom<T>())
        {
            foreach (var removed in store.Forget(@namespace!))
                Notify(removed);
            quota?.ReleaseMissing<T>(@namespace, key => store.Get(key) is not null);
        }

        RecordActivity();
        synced.TrySetResult();
    }

    /// <summary>Watches the collection from <paramref name="version"/> until the stream ends.</summary>
    /// <returns>The version to resume from, or <c>null</c> if a new list is required.</returns>
    async Task<string?> WatchAsync(string version, CancellationToken cancellation)
    {
        // The timeout is randomized so that the watches do not all reconnect at once.
        var seconds = Random.Shared.Next(240, 480);
        using var response = await api.OpenWatchAsync<T>(@namespace, labels, version, seconds, cancellation);
        if (!response.IsSuccessStatusCode)
            return await HandleWatchErrorAsync(
                await KubeApi.ReadErrorAsync(response, cancellation),
                version,
                cancellation
            );
        // Opening the watch counts as activity, because a resource type that never changes produces neither events nor
        // bookmarks.
        RecordActivity();
        using var stream = await response.Content.ReadAsStreamAsync(cancellation);
        await foreach (var change in WatchReader.ReadAsync<T>(stream, IdleTimeout, time, quota, cancellation))
        {
            if (change.Error is { } error)
                return await HandleWatchErrorAsync(error, version, cancellation);
            RecordActivity();
            Apply(change);
            version = change.ResourceVersion ?? version;
        }

        // Objects that exceeded the cache quota may fit now. A watch does not resend unchanged objects, so a new list
        // request is required.
        return store.OverQuota || quota?.HasUnreported<T>(@namespace) == true ? null : version;
    }

    async Task<string?> HandleWatchErrorAsync(ApiError error, string version, CancellationToken cancellation)
    {
        LogWatchFailed(Kind, error.ToString());
        if (IsNamespaceUnavailable(error))
        {
            MarkNamespaceUnavailable(error);
            await BackOffAsync(cancellation);
            return null;
        }

        // A 410 can arrive as the HTTP status or as an event in the stream. Other errors, such as 504, are retried.
        if (error.Gone || error.Status == HttpStatusCode.BadRequest)
            return null;
        await BackOffAsync(cancellation);
        return version;
    }

    void Apply(WatchEvent<T> change)
    {
        if (change.Read.Error is { } entry)
        {
            if (change.IsDeletion)
            {
                quota?.Free<T>(entry.Key);
                store.Remove(entry);
            }
            else
                store.Reject(entry);
            Notify(entry);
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
        Notify(item);
    }

    /// <summary>
    /// Logs an unreadable object and enqueues its owner. For a custom resource, the reconcile also reports the error in
    /// the status.
    /// </summary>
    void Notify(Unreadable entry)
    {
        OperatorMetrics.UnreadableObjects.Increment(Kind);
        LogUnreadable(Kind, entry.Key, entry.Message);
        if (entry.Cluster is { } owner)
            changed(owner);
    }

    void Notify(T item)
    {
        if (item is StoreCluster { SpecDecodeError: not null })
            OperatorMetrics.UnreadableObjects.Increment(Kind);
        if (store.OwnerOf(item) is { } owner)
            changed(owner);
    }

    void RecordActivity()
    {
        failures = 0;
        Interlocked.Exchange(ref lastSeen, time.GetTimestamp());
    }

    Task BackOffAsync(CancellationToken cancellation)
    {
        var jitter = 0.5 + Random.Shared.NextDouble() / 2;
        return Task.Delay(jitter * ExponentialBackoff.Delay(++failures, firstMilliseconds: 200), time, cancellation);
    }

    [LoggerMessage(LogLevel.Warning, "watch of {Kind} failed: {Error}; retrying")]
    partial void LogWatchFailed(string kind, string error);

    [LoggerMessage(LogLevel.Warning, "list of {Kind} failed: {Error}; retrying")]
    partial void LogListFailed(string kind, string error);

    [LoggerMessage(LogLevel.Warning, "{Kind} {Entity} cannot be read: {Reason}; other objects are not affected")]
    partial void LogUnreadable(string kind, ObjectKey entity, string reason);
}

/// <summary>The non-generic interface of a reflector, which is used for startup and health checks.</summary>
interface IReflector
{
    string Kind { get; }

    /// <summary>The watched namespace, or <c>null</c> if all namespaces are watched.</summary>
    string? Namespace { get; }

    /// <summary>The error that prevents reading the namespace, or <c>null</c> if it is readable.</summary>
    string? AccessError { get; }
    Task Synced { get; }
    TimeSpan IdleTime { get; }

    Task RunAsync(CancellationToken cancellation);
}
