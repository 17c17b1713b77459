using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using k8s;
using k8s.Authentication;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>All requests to the API server: typed verbs over KubernetesClient's connection and credentials. Network
/// failures are HttpRequestException or IOException; whatever is answered is a value.</summary>
sealed class KubeApi(HttpClient http, Uri server, ServiceClientCredentials? credentials)
{
    /// <summary>A page is in memory as text, twice, when it is read, and buffers are kept: of 500 pods they would be a
    /// tenth of the process.</summary>
    const int PageLimit = 100;

    /// <summary>Of what one pass reads of a namespace at a time. A cluster of nine members has some twenty Secrets with
    /// 10 KiB each.</summary>
    const int MaxUncachedBytes = 1 << 20;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    long succeededAt = Stopwatch.GetTimestamp();

    /// <summary>How long ago a request last succeeded, or this began.</summary>
    public TimeSpan SinceSuccess => Stopwatch.GetElapsedTime(Interlocked.Read(ref succeededAt));

    public static KubeApi Connect(KubernetesClientConfiguration configuration)
    {
        var kubernetes = new Kubernetes(configuration, new RestClientMetrics());
        return new KubeApi(kubernetes.HttpClient, kubernetes.BaseUri, kubernetes.Credentials);
    }

    public Task<ApiResult<T>> GetAsync<T>(ObjectKey key, CancellationToken cancellation)
        where T : class => GetAsync<T>(key.Namespace, key.Name, cancellation);

    /// <summary>Of a kind that is in no namespace.</summary>
    public Task<ApiResult<T>> GetClusterWideAsync<T>(string name, CancellationToken cancellation)
        where T : class => GetAsync<T>(@namespace: null, name, cancellation);

    /// <summary>A name that a tenant gives and no object can have is not found: in an address it would lead elsewhere,
    /// as a blank one does to the list of all. Kubernetes takes any text for the name of a claim's volume.</summary>
    async Task<ApiResult<T>> GetAsync<T>(string? @namespace, string name, CancellationToken cancellation)
        where T : class
    {
        var kind = ResourceKind.Of<T>();
        if (!IsName(name) || (@namespace is not null && !IsName(@namespace)))
            return new ApiError(HttpStatusCode.NotFound, "NotFound", $"no {kind.Kind} can have the name \"{name}\"");
        return await SendAsync<T>(HttpMethod.Get, kind.Path(@namespace, name), null, cancellation);
    }

    static bool IsName(string name) => name.Length > 0 && name[0] != '.' && Uri.EscapeDataString(name) == name;

    /// <summary>All of them, page after page: who decides from a part of them overlooks the others.</summary>
    /// <param name="quota">Of the caches. Without it, a namespace's list is limited to <see cref="MaxUncachedBytes"/>,
    /// because any tenant can set the label and could exhaust the operator's memory.</param>
    public async Task<ApiResult<Listing<T>>> ListAsync<T>(
        string? @namespace,
        string? labels,
        string? fields,
        CancellationToken cancellation,
        CacheQuota? quota = null
    )
        where T : class
    {
        var selection = $"?limit={PageLimit}{Query("labelSelector", labels)}{Query("fieldSelector", fields)}";
        var (items, unreadable, bytes) = (new List<T>(), new List<Unreadable>(), 0L);
        void Take(JsonElement item)
        {
            var read = ObjectReader.Read<T>(item);
            read = quota?.Take(read, item) ?? read;
            if (read.Object is not { } value)
            {
                if (read.Flaw is { } flaw)
                    unreadable.Add(flaw);
                return;
            }

            if (quota is null && @namespace is not null)
                bytes += JsonMarshal.GetRawUtf8Value(item).Length;
            if (bytes <= MaxUncachedBytes)
                items.Add(value);
        }

        string? next = null;
        while (true)
        {
            var path = ResourceKind.Of<T>().Path(@namespace) + selection + Query("continue", next);
            var page = await SendAsync(HttpMethod.Get, path, null, new ListReader(Take).ReadAsync, cancellation);
            if (page.Error is { } error)
                return error;
            if (bytes > MaxUncachedBytes)
                return ApiError.Unreadable(
                    $"the {ResourceKind.Of<T>().Kind}s with {labels ?? fields} have more than"
                        + $" {MaxUncachedBytes >> 20} MiB together; delete those that are not the operator's"
                );
            next = page.Value!.Continue;
            if (next is null)
                return new Listing<T>(items, page.Value.ResourceVersion, unreadable);
        }
    }

    /// <summary>Lists the objects that carry the operator's labels for a StoreCluster.</summary>
    public Task<ApiResult<Listing<T>>> ListManagedAsync<T>(ObjectKey cluster, CancellationToken cancellation)
        where T : class =>
        ListAsync<T>(
            cluster.Namespace,
            $"{Labels.ManagedByOperator},{Labels.Cluster}={cluster.Name}",
            fields: null,
            cancellation
        );

    public Task<ApiResult<T>> CreateAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        SendAsync<T>(HttpMethod.Post, ResourceKind.Of<T>().Path(value.Namespace()), Json(value), cancellation);

    /// <summary>A server-side dry run of a create. An existing object of that name is not an error.</summary>
    public async Task<ApiError?> DryRunAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var path = $"{ResourceKind.Of<T>().Path(value.Namespace())}?dryRun=All";
        var error = await SendIgnoringBodyAsync(HttpMethod.Post, path, Json(value), cancellation);
        return error is { AlreadyExists: false } ? error : null;
    }

    /// <summary>Compare-and-swap on the resource version that the value carries.</summary>
    public Task<ApiResult<T>> ReplaceAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        SendAsync<T>(HttpMethod.Put, PathOf<T>(ObjectKey.Of(value)), Json(value), cancellation);

    /// <summary>Replaces the whole status, as a compare-and-swap on the resource version of the value.</summary>
    /// <remarks>The request is a JSON patch that contains nothing but the status, so the operator cannot become the
    /// manager of a user's field. Server-side apply would keep stale status fields that another manager wrote, such as
    /// a previous operator or Velero.</remarks>
    public Task<ApiResult<T>> ReplaceStatusAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>, IHasStatus
    {
        var path = PatchPathOf<T>(ObjectKey.Of(value), "status");
        static Fields Add(string path, object? value) =>
            new()
            {
                ["op"] = "add",
                ["path"] = path,
                ["value"] = value,
            };
        Fields[] patch =
        [
            Add("/metadata/resourceVersion", value.Metadata.ResourceVersion),
            Add("/status", value.Status),
        ];
        return SendAsync<T>(HttpMethod.Patch, path, Json(patch, "application/json-patch+json"), cancellation);
    }

    /// <summary>Server-side apply: the value holds exactly the fields that this operator owns; those it no longer holds
    /// are removed.</summary>
    public Task<ApiResult<T>> ApplyAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        SendAsync<T>(
            HttpMethod.Patch,
            PatchPathOf<T>(ObjectKey.Of(value)) + "&force=true",
            Json(value, "application/apply-patch+yaml"),
            cancellation
        );

    public Task<ApiResult<T>> MergePatchAsync<T>(ObjectKey key, Fields patch, CancellationToken cancellation)
        where T : class =>
        SendAsync<T>(HttpMethod.Patch, PatchPathOf<T>(key), Json(patch, "application/merge-patch+json"), cancellation);

    /// <summary>Of an object that may be unreadable as a <typeparamref name="T"/>.</summary>
    public Task<ApiResult<JsonDocument>> GetTextAsync<T>(ObjectKey key, CancellationToken cancellation) =>
        SendAsync<JsonDocument>(HttpMethod.Get, PathOf<T>(key), null, cancellation);

    /// <inheritdoc cref="GetTextAsync"/>
    public Task<ApiError?> PatchStatusAsync<T>(ObjectKey key, string json, CancellationToken cancellation) =>
        SendIgnoringBodyAsync(
            HttpMethod.Patch,
            PatchPathOf<T>(key, "status"),
            Content(json, "application/merge-patch+json"),
            cancellation
        );

    /// <summary>Deletes the object with this UID, but not a later one of the same name. Its dependents are deleted in
    /// the background.</summary>
    /// <param name="version">The resource version that the object must still have.</param>
    /// <param name="graceSeconds">Overrides a pod's grace period; 0 deletes it without waiting for the kubelet.</param>
    public Task<ApiError?> DeleteAsync<T>(
        ObjectKey key,
        string uid,
        CancellationToken cancellation,
        string? version = null,
        long? graceSeconds = null
    )
    {
        var options = new V1DeleteOptions
        {
            ApiVersion = "v1",
            Kind = "DeleteOptions",
            PropagationPolicy = "Background",
            Preconditions = new V1Preconditions { Uid = uid, ResourceVersion = version },
            GracePeriodSeconds = graceSeconds,
        };
        return SendIgnoringBodyAsync(HttpMethod.Delete, PathOf<T>(key), Json(options), cancellation);
    }

    /// <summary>Opens a watch; the caller reads its lines and disposes the response. KubernetesClient's own watch does
    /// not return before the first event and loses a 410 without a callback, so it is not used.</summary>
    public async Task<HttpResponseMessage> OpenWatchAsync<T>(
        string? @namespace,
        string? labels,
        string resourceVersion,
        int seconds,
        CancellationToken cancellation
    )
    {
        var query =
            $"?watch=true&allowWatchBookmarks=true&timeoutSeconds={seconds}&resourceVersion={resourceVersion}"
            + Query("labelSelector", labels);
        return await SendRawAsync(HttpMethod.Get, ResourceKind.Of<T>().Path(@namespace) + query, null, cancellation);
    }

    public static async Task<ApiError> ReadErrorAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var body = await response.Content.ReadAsStringAsync(cancellation);
        var code = response.StatusCode;
        try
        {
            var status = KubernetesJson.Deserialize<V1Status>(body);
            return new ApiError(code, status?.Reason ?? code.ToString(), status?.Message ?? body);
        }
        catch (JsonException)
        {
            return new ApiError(code, code.ToString(), body);
        }
    }

    Task<ApiResult<T>> SendAsync<T>(
        HttpMethod method,
        string path,
        HttpContent? content,
        CancellationToken cancellation
    )
        where T : class => SendAsync(method, path, content, ReadAsync<T>, cancellation);

    static async Task<ApiResult<T>> ReadAsync<T>(Stream body, CancellationToken cancellation)
        where T : class
    {
        var document = await JsonDocument.ParseAsync(body, ObjectReader.Documents, cancellation);
        if (document is T raw)
            return raw;
        using (document)
        {
            var read = ObjectReader.Read<T>(document.RootElement);
            return read.Object is { } value
                ? value
                : ApiError.Unreadable($"{read.Flaw!.Kind} {read.Flaw.Key} cannot be read: {read.Flaw.Why}");
        }
    }

    async Task<ApiResult<T>> SendAsync<T>(
        HttpMethod method,
        string path,
        HttpContent? content,
        Func<Stream, CancellationToken, Task<ApiResult<T>>> read,
        CancellationToken cancellation
    )
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        try
        {
            using var response = await SendRawAsync(method, path, content, timeout.Token);
            if (!response.IsSuccessStatusCode)
                return await ReadErrorAsync(response, timeout.Token);
            using var body = await response.Content.ReadAsStreamAsync(timeout.Token);
            return await read(body, timeout.Token);
        }
        catch (JsonException unreadable)
        {
            // A proxy says something of its own, and says that all is well.
            return ApiError.Unreadable($"the answer to {method} {path} is none of an API server: {unreadable.Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ApiError(
                HttpStatusCode.RequestTimeout,
                "Timeout",
                $"{method} {path} took longer than {Timeout.TotalSeconds:0} s"
            );
        }
    }

    async Task<HttpResponseMessage> SendRawAsync(
        HttpMethod method,
        string path,
        HttpContent? content,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(server, path)) { Content = content };
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("application/json"));
        if (credentials is not null)
            await credentials.ProcessHttpRequestAsync(request, cancellation);
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (response.IsSuccessStatusCode)
            Interlocked.Exchange(ref succeededAt, Stopwatch.GetTimestamp());
        return response;
    }

    async Task<ApiError?> SendIgnoringBodyAsync(
        HttpMethod verb,
        string path,
        HttpContent body,
        CancellationToken cancellation
    )
    {
        var response = await SendAsync<JsonDocument>(verb, path, body, cancellation);
        response.Value?.Dispose();
        return response.Error;
    }

    static string PathOf<T>(ObjectKey key) => ResourceKind.Of<T>().Path(key.Namespace, key.Name);

    static string PatchPathOf<T>(ObjectKey key, string? subresource = null) =>
        $"{ResourceKind.Of<T>().Path(key.Namespace, key.Name, subresource)}?fieldManager={Names.FieldManager}";

    static StringContent Json(object value, string type = "application/json") =>
        Content(KubernetesJson.Serialize(value), type);

    static StringContent Content(string json, string type) => new(json, Encoding.UTF8, new MediaTypeHeaderValue(type));

    static string Query(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";
}
