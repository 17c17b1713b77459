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
using Store.Tls;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Sends typed requests to the API server, using KubernetesClient's connection and credentials. Network failures throw
/// HttpRequestException or IOException. Every response, including an error, is returned as a value.
/// </summary>
sealed class KubeApi(HttpClient http, Uri server, ServiceClientCredentials? credentials)
{
    /// <summary>
    /// The number of objects per page of a list response. Each page is buffered twice while it is read, and the buffers
    /// are retained afterward. A page of 500 pods would use a tenth of the process's memory.
    /// </summary>
    const int PageLimit = 100;

    /// <summary>
    /// The maximum size in bytes of a namespaced list response that is not cached. For comparison, a cluster with nine
    /// members has about twenty Secrets of 10 KiB each.
    /// </summary>
    const int MaxUncachedBytes = 1 << 20;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    long succeededAt = Stopwatch.GetTimestamp();

    /// <summary>The time since the last successful request, or since this client was created.</summary>
    public TimeSpan SinceSuccess => Stopwatch.GetElapsedTime(Interlocked.Read(ref succeededAt));

    public static KubeApi Connect(KubernetesClientConfiguration configuration)
    {
        var last = new ProxyErrorHandler(HttpClient.DefaultProxy);
        var kubernetes = new Kubernetes(
            configuration,
            new RetryAfterHandler(TimeProvider.System),
            new RestClientMetrics(),
            last
        );
        if (!configuration.SkipTlsVerify)
            TlsClient.ReplaceValidation((SocketsHttpHandler)last.InnerHandler!, configuration.SslCaCerts);
        if (configuration.TlsServerName is { Length: > 0 } serverName)
            kubernetes.HttpClient.DefaultRequestHeaders.Host = serverName;
        return new KubeApi(kubernetes.HttpClient, kubernetes.BaseUri, kubernetes.Credentials);
    }

    public Task<ApiResult<T>> GetAsync<T>(ObjectKey key, CancellationToken cancellation)
        where T : class => GetAsync<T>(key.Namespace, key.Name, cancellation);

    /// <summary>Gets a cluster-scoped object.</summary>
    public Task<ApiResult<T>> GetClusterWideAsync<T>(string name, CancellationToken cancellation)
        where T : class => GetAsync<T>(@namespace: null, name, cancellation);

    /// <summary>
    /// Gets an object. If the name is invalid, this method returns NotFound without sending a request, because such a
    /// name could change the meaning of the URL. For example, an empty name would list the collection. Tenants can
    /// supply invalid names, because Kubernetes accepts any string as the volume name of a PVC.
    /// </summary>
    async Task<ApiResult<T>> GetAsync<T>(string? @namespace, string name, CancellationToken cancellation)
        where T : class
    {
        var kind = ResourceKind.Of<T>();
        if (!IsName(name) || (@namespace is not null && !IsName(@namespace)))
            return new ApiError(HttpStatusCode.NotFound, "NotFound", $"\"{name}\" is not a valid {kind.Kind} name");
        return await SendAsync<T>(HttpMethod.Get, kind.Path(@namespace, name), null, cancellation);
    }

    static bool IsName(string name) => name.Length > 0 && name[0] != '.' && Uri.EscapeDataString(name) == name;

    /// <summary>
    /// Lists all matching objects across all pages, because decisions must not be based on a partial list.
    /// </summary>
    /// <param name="quota">
    /// The cache quota. If no quota is given, a namespaced list is limited to <see cref="MaxUncachedBytes"/>.
    /// Otherwise, a tenant could exhaust the operator's memory by adding the operator's label to many objects.
    /// </param>
    /// <param name="reduce">Returns the part of an object to keep, so that a long list takes little memory.</param>
    public async Task<ApiResult<Listing<T>>> ListAsync<T>(
        string? @namespace,
        string? labels,
        string? fields,
        CancellationToken cancellation,
        CacheQuota? quota = null,
        Func<T, T>? reduce = null
    )
        where T : class
    {
        var selection = $"?limit={PageLimit}{Query("labelSelector", labels)}{Query("fieldSelector", fields)}";
        var items = new List<T>();
        var unreadable = new List<Unreadable>();
        var bytes = 0L;
        void Collect(JsonElement item)
        {
            var read = ObjectReader.Read<T>(item);
            read = quota?.Admit(read, item) ?? read;
            if (read.Object is not { } value)
            {
                if (read.Error is { } entry)
                    unreadable.Add(entry);
                return;
            }

            if (quota is null && @namespace is not null)
                bytes += JsonMarshal.GetRawUtf8Value(item).Length;
            if (bytes <= MaxUncachedBytes)
                items.Add(reduce?.Invoke(value) ?? value);
        }

        string? next = null;
        while (true)
        {
            var path = ResourceKind.Of<T>().Path(@namespace) + selection + Query("continue", next);
            var page = await SendAsync(HttpMethod.Get, path, null, new ListReader(Collect).ReadAsync, cancellation);
            if (page.Error is { } error)
                return error;
            if (bytes > MaxUncachedBytes)
                return ApiError.Unreadable(
                    $"the {ResourceKind.Of<T>().Kind}s that match {labels ?? fields} exceed {MaxUncachedBytes >> 20}"
                        + $" MiB in total; delete those that the operator did not create"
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

    /// <summary>
    /// Performs a server-side dry run of a create request. An existing object with the same name is not an error.
    /// </summary>
    public async Task<ApiError?> DryRunAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var path = $"{ResourceKind.Of<T>().Path(value.Namespace())}?dryRun=All";
        var error = await SendIgnoringBodyAsync(HttpMethod.Post, path, Json(value), cancellation);
        return error is { AlreadyExists: false } ? error : null;
    }

    /// <summary>
    /// Replaces an object, as a compare-and-swap on the resource version of <paramref name="value"/>.
    /// </summary>
    public Task<ApiResult<T>> ReplaceAsync<T>(T value, CancellationToken cancellation)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        SendAsync<T>(HttpMethod.Put, PathOf<T>(ObjectKey.Of(value)), Json(value), cancellation);

    /// <summary>Replaces the whole status of an object, as a compare-and-swap on its resource version.</summary>
    /// <remarks>
    /// The request is a JSON patch that contains only the status, so the operator cannot become the field manager of a
    /// user's field. Server-side apply is not used, because it would keep stale status fields written by another
    /// manager, such as Velero or a previous operator.
    /// </remarks>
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

    /// <summary>
    /// Applies an object with server-side apply. The object must contain exactly the fields that the operator owns. If
    /// it omits a field that the operator owned before, that field is removed.
    /// </summary>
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

    /// <summary>Gets the raw JSON of an object that may not be decodable as <typeparamref name="T"/>.</summary>
    public Task<ApiResult<JsonDocument>> GetJsonAsync<T>(ObjectKey key, CancellationToken cancellation) =>
        SendAsync<JsonDocument>(HttpMethod.Get, PathOf<T>(key), null, cancellation);

    /// <summary>
    /// Applies a raw JSON merge patch to the status of an object that may not be decodable as <typeparamref name="T"/>.
    /// </summary>
    public Task<ApiError?> PatchStatusAsync<T>(ObjectKey key, string json, CancellationToken cancellation) =>
        SendIgnoringBodyAsync(
            HttpMethod.Patch,
            PatchPathOf<T>(key, "status"),
            Content(json, "application/merge-patch+json"),
            cancellation
        );

    /// <summary>
    /// Deletes the object with the given UID. A newer object with the same name is not affected. The object's
    /// dependents are deleted in the background.
    /// </summary>
    /// <param name="version">The resource version that the object must still have.</param>
    /// <param name="graceSeconds">
    /// Overrides a pod's grace period. A value of 0 deletes the pod without waiting for the kubelet.
    /// </param>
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

    /// <summary>
    /// Opens a watch. The caller reads the stream and disposes the response. KubernetesClient's watch implementation is
    /// not used, because it blocks until the first event arrives. It also drops 410 errors without invoking a callback.
    /// </summary>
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
                : ApiError.Unreadable($"{read.Error!.Kind} {read.Error.Key} cannot be read: {read.Error.Message}");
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
            // A proxy may return its own page with a success status.
            return ApiError.Unreadable(
                $"the response to {method} {path} is not a valid API server response: {unreadable.Message}"
            );
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new ApiError(
                HttpStatusCode.RequestTimeout,
                "Timeout",
                $"{method} {path} timed out after {Timeout.TotalSeconds:0} s"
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
