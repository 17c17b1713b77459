using System.Text;
using System.Text.Json.Nodes;
using k8s;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Tls;

namespace Store.Kubernetes.Api;

/// <summary>
/// A client for the Kubernetes API that sends untyped requests. KubernetesClient supplies only the connection and the
/// credentials, so Native AOT can omit its models.
/// </summary>
public sealed class ApiServer : IDisposable
{
    public const string Json = "application/json",
        MergePatch = "application/merge-patch+json";

    /// <summary>The default limit for one request, which covers admission webhooks of up to 30 s.</summary>
    static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(35);

    readonly KubernetesClientConfiguration configuration;
    readonly k8s.Kubernetes client;

    ApiServer(KubernetesClientConfiguration configuration)
    {
        this.configuration = configuration;
        var last = new ProxyErrorHandler(HttpClient.DefaultProxy);
        client = new(configuration, last);
        if (!configuration.SkipTlsVerify)
            TlsClient.ReplaceValidation((SocketsHttpHandler)last.InnerHandler!, configuration.SslCaCerts);
    }

    /// <summary>The server's URL and the context's name, for messages.</summary>
    public string Name =>
        configuration.CurrentContext is { } context ? $"{configuration.Host} (context {context})" : configuration.Host;

    /// <summary>The time after which a request returns status 0.</summary>
    public TimeSpan Timeout { get; set; } = DefaultTimeout;

    /// <summary>Loads a kubeconfig and runs its exec plugin, if any. Does not contact the server.</summary>
    /// <param name="kubeconfig">The file, or <c>null</c> to search as kubectl does.</param>
    /// <exception cref="ConfigurationException">The kubeconfig is missing or invalid.</exception>
    public static ApiServer Open(string? kubeconfig, string? context = null)
    {
        try
        {
            return new(Kubeconfig.Load(kubeconfig, context));
        }
        // The library passes on the exceptions of its YAML, Base64, X.509 and file operations.
        catch (Exception e) when (e is not ConfigurationException)
        {
            throw new ConfigurationException($"cannot use the kubeconfig: {e.Message}");
        }
    }

    public Task<ApiResponse> GetAsync(string path, CancellationToken cancellation = default) =>
        SendAsync(HttpMethod.Get, path, body: null, Json, cancellation);

    /// <summary>Sends a JSON request. Network failures and timeouts are returned as status 0.</summary>
    /// <param name="path">The escaped path and query, such as /api/v1/namespaces?limit=1.</param>
    public Task<ApiResponse> SendAsync(
        HttpMethod method,
        string path,
        JsonNode? body,
        string contentType = Json,
        CancellationToken cancellation = default
    ) =>
        SendAsync(
            new(method, path, body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString()), contentType),
            cancellation
        );

    public async Task<ApiResponse> SendAsync(ApiRequest request, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Timeout);
        using var message = MessageOf(request);
        try
        {
            if (client.Credentials is { } credentials)
                await credentials.ProcessHttpRequestAsync(message, timeout.Token);
            using var response = await client.HttpClient.SendAsync(message, timeout.Token);
            var body = await response.Content.ReadAsByteArrayAsync(timeout.Token);
            return new(
                response.StatusCode,
                JsonText.IsValid(body) ? JsonNode.Parse(body) : null,
                [.. response.Headers.Warning.Select(warning => ControlCharacters.Escape(warning.Text[1..^1]))]
            );
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or k8s.Exceptions.KubeConfigException
                || (e is OperationCanceledException && !cancellation.IsCancellationRequested)
            )
        {
            var cause = e is OperationCanceledException ? "the request timed out" : e.GetBaseException().Message;
            return new(default, new JsonObject { ["message"] = $"cannot reach the API server at {Name}: {cause}" }, []);
        }
    }

    public void Dispose() => client.Dispose();

    HttpRequestMessage MessageOf(ApiRequest request)
    {
        // The server's URL can have a path, for example behind Rancher's proxy.
        var message = new HttpRequestMessage(request.Method, configuration.Host.TrimEnd('/') + request.Path);
        message.Headers.Accept.Add(new(Json));
        message.Headers.UserAgent.Add(new("store", null));
        if (configuration.TlsServerName is { Length: > 0 } serverName)
            message.Headers.Host = serverName;
        if (request.User is { } user)
            message.Headers.Add("Impersonate-User", user);
        if (request.Body is { } body)
            message.Content = new ByteArrayContent(body) { Headers = { ContentType = new(request.ContentType) } };
        return message;
    }
}

/// <summary>A request with an encoded body.</summary>
/// <param name="User">The user to impersonate, or <c>null</c>.</param>
public sealed record ApiRequest(HttpMethod Method, string Path, byte[]? Body, string ContentType, string? User = null);
