using System.Diagnostics;
using System.Text.Json.Nodes;
using Store.Config;
using Store.Net.Certificates;
using Store.Protocol;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Starts etcd with generated configuration files, and compares the settings in its log with the store's.
/// </summary>
[Tier2]
[AlsoInSoak(Shard.Compatibility)]
public sealed class ConfigDifferentialTests
{
    const string LastMessage = "now serving peer/client/metrics";

    [Fact]
    public async Task The_store_reads_configuration_files_like_etcd()
    {
        using var files = new CertificateDirectory();
        using var ca = new TestCA("test-ca");
        string[] certificates = [files["a"], files["b"]];
        files.Write("a", ca.Sign("a"));
        files.Write("b", ca.Sign("b"));
        var (clients, peers) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        string[] fixedSettings =
        [
            $"data-dir: '{files["data"]}'",
            $"listen-client-urls: '{clients}'",
            $"advertise-client-urls: '{clients}'",
            $"listen-peer-urls: '{peers}'",
            $"initial-advertise-peer-urls: '{peers}'",
            "unsafe-no-fsync: true",
            // With the default name, etcd requires initial-cluster. No generated key replaces this spelling.
            "NAMe: fallback",
        ];
        var path = files["etcd.yaml"];
        var differences = new List<string>();
        foreach (var seed in Seeds.For(fixedCount: 20, newCount: 0, soakCount: 300))
        {
            var data = Directory.CreateDirectory(files["data"]);
            var content = new GeneratedConfigFile(new Random(seed)).Generate(fixedSettings, certificates);
            await File.WriteAllBytesAsync(path, content, TestContext.Current.CancellationToken);
            var (expected, actual) = (await ReadWithEtcdAsync(path), ReadWithStore(path));
            var text = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);
            if (expected != actual)
                differences.Add($"{Seeds.Replay(seed)}\n etcd: {expected}\nstore: {actual}\n{text}");
            data.Delete(recursive: true);
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    static async Task<string> ReadWithEtcdAsync(string path)
    {
        using var etcd = new LoggedProcess("etcd", new ProcessStartInfo(Binaries.Etcd, ["--config-file", path]));
        await Wait.UntilAsync(() => !etcd.IsRunning || etcd.Log.Contains(LastMessage, StringComparison.Ordinal));
        etcd.Kill();
        if (!etcd.Log.Contains(LastMessage, StringComparison.Ordinal))
            return etcd.Describe(lines: 3);
        var start = Line("starting an etcd server")!;
        string[] fields =
        [
            "name",
            "initial-cluster-token",
            "quota-backend-bytes",
            "max-request-bytes",
            "force-new-cluster",
        ];
        return string.Join(
            " | ",
            [
                .. fields.Select(field => $"{start[field]}"),
                Milliseconds("heartbeat-interval"),
                Milliseconds("election-timeout"),
                Tls("starting with client TLS"),
                Tls("starting with peer TLS"),
            ]
        );

        JsonNode? Line(string message) =>
            etcd.Log.Split('\n').FirstOrDefault(line => line.Contains(message, StringComparison.Ordinal)) is { } found
                ? JsonNode.Parse(found)
                : null;

        string Milliseconds(string field) => $"{GoDuration.Parse($"{start[field]}")!.Value.TotalMilliseconds}";

        string Tls(string message) => $"{Line(message)?["tls-info"]}";
    }

    static string ReadWithStore(string path)
    {
        var parsed = CommandLine.Parse(["--config-file", path], _ => null);
        if (parsed is not CommandLine.Serve { Options: var options })
            return $"{parsed}";
        return string.Join(
            " | ",
            options.Name,
            options.InitialClusterToken,
            options.QuotaBytes,
            options.MaxRequestBytes,
            Text(options.ForceNewCluster),
            options.HeartbeatIntervalMs,
            options.ElectionTimeoutMs,
            Tls(options.ClientTls),
            Tls(options.PeerTls)
        );

        static string Text(bool value) => value ? "true" : "false";

        static string Tls(TlsOptions tls) =>
            tls.IsConfigured
                ? $"cert = {tls.CertFile}, key = {tls.KeyFile}, client-cert={tls.DialCertFile},"
                    + $" client-key={tls.DialKeyFile}, trusted-ca = {tls.TrustedCAFile},"
                    + $" client-cert-auth = {Text(tls.ClientCertAuth)}, crl-file = {tls.CrlFile}"
                : "";
    }
}
