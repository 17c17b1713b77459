using System.Security.Cryptography;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// A real kube-apiserver in a pod, as in a hosted control plane. The pod mounts the test host's executable, which
/// avoids building an image. The pod is never restarted.
/// </summary>
sealed class HostedApiServer : IAsyncDisposable
{
    const string Name = "kube-apiserver";

    readonly HttpClient http;
    readonly string podNamespace;

    HostedApiServer(HttpClient http, string podNamespace) => (this.http, this.podNamespace) = (http, podNamespace);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts the API server and waits until it is ready.</summary>
    /// <param name="secret">The Secret with the etcd client's ca.crt, tls.crt and tls.key.</param>
    /// <param name="flags">Flags in addition to those without which an API server cannot start.</param>
    public static async Task<HostedApiServer> StartAsync(
        string @namespace,
        string endpoint,
        string secret,
        params string[] flags
    )
    {
        var token = RandomNumberGenerator.GetHexString(32);
        await Kubectl.ApplyAsync(Manifests(@namespace, secret, token, [$"--etcd-servers={endpoint}", .. flags]));
        var pod = $"pod/{Name}";
        var ready = await Kubectl.TryAsync("wait", "-n", @namespace, pod, "--for=condition=Ready", "--timeout=110s");
        if (ready.ExitCode != 0)
            Assert.Fail($"{ready}{await Kubectl.TryAsync("logs", "-n", @namespace, pod, "--tail=30")}");
        var address = await Kubectl.RunAsync("get", "-n", @namespace, pod, "-o", "jsonpath={.status.podIP}");
#pragma warning disable MA0039 // The API server generates a self-signed serving certificate.
        var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
            UseProxy = false,
        };
#pragma warning restore MA0039
        var http = new HttpClient(handler) { BaseAddress = new($"https://{address}:6443/api/v1/") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return new(http, @namespace);
    }

    public Task CreateNamespaceAsync(string name) =>
        SendAsync(HttpMethod.Post, "namespaces", new { metadata = new { name } });

    public Task CreateConfigMapAsync(string @namespace, string name) =>
        SendAsync(HttpMethod.Post, $"namespaces/{@namespace}/configmaps", new { metadata = new { name } });

    /// <summary>
    /// Deletes a namespace, and then does the work of the namespace controller, which is not running.
    /// </summary>
    public async Task DeleteNamespaceAsync(string name)
    {
        await SendAsync(HttpMethod.Delete, $"namespaces/{name}");
        await SendAsync(HttpMethod.Delete, $"namespaces/{name}/configmaps");
        await SendAsync(HttpMethod.Put, $"namespaces/{name}/finalize", new { metadata = new { name } });
    }

    /// <summary>Returns the UID of each object in a list, by name.</summary>
    /// <param name="path">A path relative to /api/v1/, with an optional query.</param>
    public async Task<Dictionary<string, string>> ListAsync(string path) =>
        (await SendAsync(HttpMethod.Get, path))
            .GetProperty("items")
            .EnumerateArray()
            .Select(item => item.GetProperty("metadata"))
            .ToDictionary(
                metadata => metadata.GetProperty("name").GetString()!,
                metadata => metadata.GetProperty("uid").GetString()!,
                StringComparer.Ordinal
            );

    /// <summary>Starts a watch, and returns its events, one JSON object per line.</summary>
    public async Task<StreamReader> WatchAsync(string path, long? after = null) =>
        new(await http.GetStreamAsync($"{path}?watch=true&resourceVersion={after}", Cancellation));

    /// <summary>Saves the log in out/test and deletes the pod.</summary>
    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        var directory = Directory.CreateDirectory(Path.Combine(Repository.Root, "out/test/api-servers"));
        var log = await Kubectl.TryAsync("logs", "-n", podNamespace, Name);
        await File.WriteAllTextAsync(Path.Combine(directory.FullName, $"{podNamespace}.log"), log.Output);
        await Kubectl.RunAsync("delete", "pod", "-n", podNamespace, Name);
    }

    /// <exception cref="InvalidOperationException">The API server returned an error.</exception>
    public async Task<JsonElement> SendAsync(HttpMethod method, string path, object? body = null)
    {
        var (code, text) = await TrySendAsync(method, path, body);
        return code is 200 or 201
            ? JsonElement.Parse(text)
            : throw new InvalidOperationException($"{method} {path}: {code}: {text}");
    }

    public async Task<(int Code, string Text)> TrySendAsync(HttpMethod method, string path, object? body)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await http.SendAsync(request, Cancellation);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation));
    }

    static string Manifests(string @namespace, string secret, string token, string[] flags)
    {
        using var signingKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var executable = Shell.Run("sh", "-c", $"readlink -e \"$(command -v {Name})\"").Succeeded().Output.Trim();
        string[] arguments =
        [
            .. flags,
            "--etcd-cafile=/etcd/ca.crt",
            "--etcd-certfile=/etcd/tls.crt",
            "--etcd-keyfile=/etcd/tls.key",
            "--cert-dir=/certificates",
            "--authorization-mode=RBAC",
            "--token-auth-file=/keys/tokens",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=/keys/signing",
            "--service-account-signing-key-file=/keys/signing",
        ];
        return $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: {{Name}}, namespace: {{@namespace}} }
            stringData:
              signing: {{JsonSerializer.Serialize(signingKey.ExportECPrivateKeyPem())}}
              tokens: "{{token}},admin,admin,system:masters"
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: {{Name}}, namespace: {{@namespace}} }
            spec:
              restartPolicy: Never
              terminationGracePeriodSeconds: 0
              automountServiceAccountToken: false
              containers:
                - name: {{Name}}
                  image: localhost/store:dev
                  command: [/host/{{Name}}]
                  args: {{JsonSerializer.Serialize(arguments)}}
                  readinessProbe:
                    httpGet: {scheme: HTTPS, port: 6443, path: /readyz}
                    periodSeconds: 1
                    timeoutSeconds: 5
                  volumeMounts:
                    - {name: executable, mountPath: /host/{{Name}}, readOnly: true}
                    - {name: etcd, mountPath: /etcd}
                    - {name: keys, mountPath: /keys}
                    - {name: certificates, mountPath: /certificates}
              volumes:
                - {name: executable, hostPath: {path: {{executable}}, type: File} }
                - {name: etcd, secret: {secretName: {{secret}} } }
                - {name: keys, secret: {secretName: {{Name}} } }
                - {name: certificates, emptyDir: {} }
            """;
    }
}
