using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests that etcdctl's connection flags and variables take effect.</summary>
public sealed class ConnectionFlagTests : IDisposable
{
    /// <summary>An endpoint that accepts TCP connections and never sends anything.</summary>
    readonly TcpListener silent = new(IPAddress.Loopback, 0);

    public ConnectionFlagTests() => silent.Start();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_flag_takes_precedence_over_its_variable()
    {
        var options = Read(
            "--dial-timeout=7s --user=app --password-file=secret",
            "ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_COMMAND_TIMEOUT=2m ETCDCTL_PASSWORD=other ETCDCTL_MAX_RECV_BYTES=9"
        );
        var expected = new MemberOptions(options.Endpoint)
        {
            DialTimeout = TimeSpan.FromSeconds(7),
            CommandTimeout = TimeSpan.FromMinutes(2),
            User = "app",
            PasswordFile = "secret",
            MaxResponseBytes = 9,
        };
        Assert.Equal(expected, options);
    }

    [Theory]
    [InlineData("--dial-timeout=soon", "", "--dial-timeout")]
    [InlineData("--user=app", "", "--password-file")]
    [InlineData("--password-file=secret", "", "--user")]
    [InlineData("--user=app --password=a --password-file=b", "", "--password-file")]
    [InlineData("", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY=maybe", "ETCDCTL_INSECURE_SKIP_TLS_VERIFY")]
    public void Invalid_settings_are_rejected(string flags, string variables, string named)
    {
        var error = Assert.Throws<ConfigurationException>(() => Read(flags, variables));
        Assert.Contains(named, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "http")]
    [InlineData("--insecure-transport=false", "https")]
    public void The_transport_flag_selects_the_scheme_of_an_endpoint_that_has_none(string flags, string scheme)
    {
        var parsed = new Command("store").WithOptions(ConnectionOptions.All).Parse($"--endpoints=a:1 {flags}");
        Assert.Equal(scheme, ConnectionOptions.Read(parsed, "a:1").Endpoint.Scheme);
    }

    [Fact]
    public async Task The_command_timeout_replaces_the_default_limit_of_a_request()
    {
        using var client = new MemberClient(Read("--command-timeout=100ms"));
        var failure = await Assert.ThrowsAsync<ClientException>(() => CallAsync(client, TimeSpan.FromHours(1)));
        Assert.Equal(StatusCode.DeadlineExceeded, failure.Code);
        Assert.Contains("in time", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public async Task A_handshake_may_take_as_long_as_the_dial_timeout_and_no_longer()
    {
        var options = Read("--dial-timeout=4s") with { Endpoint = new Uri($"https://{silent.LocalEndpoint}") };
        using var client = new MemberClient(options);
        var waited = Stopwatch.StartNew();
        var failure = await Assert.ThrowsAsync<ClientException>(() => CallAsync(client, TimeSpan.FromHours(1)));
        Assert.NotEqual(StatusCode.DeadlineExceeded, failure.Code);
        Assert.True(waited.Elapsed > TimeSpan.FromSeconds(3.5), $"the call failed after {waited.Elapsed}");
    }

    [Fact]
    [Tier2]
    public async Task A_connection_that_does_not_respond_to_pings_is_closed()
    {
        // With the default of 10 s for either setting, the deadline would expire first.
        using var client = new MemberClient(Read("--keepalive-time=1s --keepalive-timeout=1s"));
        var failure = await Assert.ThrowsAsync<ClientException>(() => CallAsync(client, TimeSpan.FromSeconds(10)));
        Assert.NotEqual(StatusCode.DeadlineExceeded, failure.Code);
    }

    [Fact]
    [Tier2]
    public async Task A_command_reads_the_size_limits_from_the_environment()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        string[] command = ["history", new string('k', 100), $"--endpoints={member.ClientUrl}"];
        Assert.Equal(0, (await Commands.RunAsync(Binaries.Store, command, null, Token)).ExitCode);
        foreach (var variable in new[] { "ETCDCTL_MAX_RECV_BYTES", "ETCDCTL_MAX_REQUEST_BYTES" })
        {
            var limited = await Commands.RunAsync(Binaries.Store, command, null, Token, (variable, "10"));
            Assert.Equal(1, limited.ExitCode);
            Assert.Contains("message size", limited.Error, StringComparison.Ordinal);
        }
    }

    public void Dispose() => silent.Dispose();

    static Task<StatusResponse> CallAsync(MemberClient client, TimeSpan timeout) =>
        client.CallAsync(
            (channel, call) => new Maintenance.MaintenanceClient(channel).StatusAsync(new(), call),
            timeout,
            Token
        );

    MemberOptions Read(string flags, string variables = "")
    {
        var environment = variables
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(variable => variable.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);
        var parsed = new Command("store").WithOptions(ConnectionSettings.All).Parse(flags);
        var reader = new FlagReader(parsed, name => environment.GetValueOrDefault(name));
        return ConnectionSettings.Read(reader, new Uri($"http://{silent.LocalEndpoint}"));
    }
}
