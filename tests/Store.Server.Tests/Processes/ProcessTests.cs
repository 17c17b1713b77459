using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Store.Server.Tests;

public class ProcessTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task SIGTERM_stops_the_process_with_exit_code_zero()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        Assert.Equal(0, await store.StopAsync());
    }

    [Fact]
    public async Task A_port_that_is_in_use_causes_a_one_line_error()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        var url = $"http://127.0.0.1:{port}";
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            [$"--listen-client-urls={url}", $"--advertise-client-urls={url}", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(2, code);
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith(
            $"store: listen tcp 127.0.0.1:{port}: bind: address already in use",
            line,
            StringComparison.Ordinal
        );
        Assert.Contains("--listen-client-urls", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_flag_causes_a_one_line_error_with_a_suggestion()
    {
        var (code, _, error) = await Commands.RunAsync(Binaries.Store, ["--nmae=x"], null, Token);
        Assert.Equal(2, code);
        Assert.Matches(@"\Astore: .*--nmae\b.*--name\b.*\n\z", error);
    }

    /// <summary>
    /// etcd's image has no entrypoint, so users run <c>docker run IMAGE etcd --name s1</c>. The store's image has an
    /// entrypoint, which receives the program name as an argument.
    /// </summary>
    [Theory]
    [InlineData("etcd")]
    [InlineData("/usr/local/bin/etcd")]
    public async Task Commands_written_for_the_etcd_image_run_on_the_store_image(string program)
    {
        var (code, output, _) = await Commands.RunAsync(Binaries.Store, [program, "--version"], null, Token);
        Assert.Equal(0, code);
        Assert.StartsWith("etcd Version: 3.7.", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_version_is_printed_to_standard_output()
    {
        var (code, output, _) = await Commands.RunAsync(Binaries.Store, ["--version"], null, Token);
        Assert.Equal(0, code);
        Assert.StartsWith("etcd Version: 3.7.", output, StringComparison.Ordinal);
        // Inventory tools also parse these lines.
        foreach (
            var line in new[] { @"Git SHA: \w+", @"Go Version: .*\.NET 11\..*", "Go OS/Arch: linux/(amd64|arm64)" }
        )
            Assert.Matches($"(?m)^{line}$", output);
    }

    [Fact]
    public async Task Health_version_and_metrics_are_served_over_HTTP1_on_the_client_port_and_the_metrics_port()
    {
        var metricsUrl = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var store = await MemberProcess.StartSingleAsync("--listen-metrics-urls=" + metricsUrl);
        using var http = new HttpClient();
        foreach (var url in new[] { store.ClientUrl, metricsUrl })
        {
            Assert.Equal("""{"health":"true","reason":""}""", await http.GetStringAsync(url + "/health", Token));
            Assert.Equal(
                """{"health":"true","reason":""}""",
                await http.GetStringAsync(url + "/health?serializable=true&exclude=NOSPACE", Token)
            );
            Assert.Equal("ok\n", await http.GetStringAsync(url + "/livez", Token));
            Assert.Equal("[+]serializable_read ok\nok\n", await http.GetStringAsync(url + "/livez?verbose", Token));
            Assert.Equal(
                "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n",
                await http.GetStringAsync(url + "/readyz?verbose", Token)
            );
            Assert.Equal("ok\n", await http.GetStringAsync(url + "/readyz/linearizable_read", Token));
            Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(url + "/readyz/nothing", Token)).StatusCode);
            Assert.Contains(
                "\"etcdserver\":\"3.7.",
                await http.GetStringAsync(url + "/version", Token),
                StringComparison.Ordinal
            );
            PrometheusText.Check(await http.GetStringAsync(url + "/metrics", Token));
        }

        using var grpc = new HttpRequestMessage(HttpMethod.Post, metricsUrl + "/etcdserverpb.KV/Range")
        {
            Version = new(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        grpc.Content = new ByteArrayContent([0, 0, 0, 0, 0]);
        grpc.Content.Headers.ContentType = new("application/grpc");
        using var rejected = await http.SendAsync(grpc, Token);
        Assert.Equal("12", rejected.Headers.GetValues("grpc-status").Single());
    }
}
