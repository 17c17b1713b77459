using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A Vault process that keeps its secrets and its leader lock in etcd, and has no cache.</summary>
sealed class Vault : IDisposable
{
    readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    readonly LoggedProcess process;

    /// <param name="proxy">The proxy that receives any request to another machine.</param>
    public Vault(string programs, string directory, IEnumerable<string> endpoints, string proxy)
    {
        var address = $"127.0.0.1:{Ports.Allocate()}";
        var cluster = $"127.0.0.1:{Ports.Allocate()}";
        http.BaseAddress = new($"http://{address}/v1/");
        var configuration = Path.Combine(directory, "vault.hcl");
        File.WriteAllText(
            configuration,
            $$"""
            api_addr = "http://{{address}}"
            cluster_addr = "https://{{cluster}}"
            disable_cache = true
            disable_mlock = true
            listener "tcp" {
              address = "{{address}}"
              cluster_address = "{{cluster}}"
              tls_disable = true
            }
            storage "etcd" {
              address = "{{string.Join(',', endpoints)}}"
              ha_enabled = "true"
            }
            """
        );
        var start = new ProcessStartInfo(Path.Combine(programs, "vault"), ["server", $"-config={configuration}"]);
        // Vault has no telemetry unless it is configured, but its libraries can probe for a cloud or a desktop.
        start.Environment.Clear();
        start.Environment["HOME"] = directory;
        start.Environment["CHECKPOINT_DISABLE"] = "1";
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        start.Environment["SNOWFLAKE_DISABLE_PLATFORM_DETECTION"] = "true";
        start.Environment["DBUS_SESSION_BUS_ADDRESS"] = $"unix:path={directory}/none";
        start.Environment["HTTP_PROXY"] = start.Environment["HTTPS_PROXY"] = proxy;
        process = new("Vault", start);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Initializes and unseals Vault, and mounts a key-value engine.</summary>
    public async Task InitializeAsync()
    {
        await WaitForAsync("sys/init");
        var keys = await SendAsync(HttpMethod.Put, "sys/init", """{"secret_shares":1,"secret_threshold":1}""");
        http.DefaultRequestHeaders.Add("X-Vault-Token", (string)keys!["root_token"]!);
        await SendAsync(HttpMethod.Put, "sys/unseal", $$"""{"key":"{{keys["keys"]![0]}}"}""");
        await WaitForAsync("sys/health");
        await SendAsync(HttpMethod.Post, "sys/mounts/secret", """{"type":"kv"}""");
    }

    public Task WriteAsync(string name, int value) =>
        SendAsync(HttpMethod.Put, $"secret/{name}", $$"""{"value":{{value}}}""");

    public async Task<int> ReadAsync(string name) =>
        (int)(await SendAsync(HttpMethod.Get, $"secret/{name}"))!["data"]!["value"]!;

    Task<JsonNode?> WaitForAsync(string path) =>
        Wait.ForAsync(
            () => SendAsync(HttpMethod.Get, path),
            _ => true,
            description: path,
            isTransient: failure => failure is HttpRequestException && process.IsRunning
        );

    async Task<JsonNode?> SendAsync(HttpMethod method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = json is null ? null : new StringContent(json);
        using var response = await http.SendAsync(request, Token);
        var body = await response.Content.ReadAsStringAsync(Token);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{method} {path}: {(int)response.StatusCode} {body}");
        return body.Length == 0 ? null : JsonNode.Parse(body);
    }

    public void Dispose()
    {
        process.Dispose();
        http.Dispose();
    }
}
