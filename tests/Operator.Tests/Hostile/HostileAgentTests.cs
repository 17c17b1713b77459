using System.Net;
using System.Net.Sockets;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core.Backup;
using Operator.Core.Model;
using Xunit;
using Ports = Operator.Core.Model.Ports;

namespace Operator.Tests;

/// <summary>
/// Simulates an attacker who has compromised a backup agent and controls its responses to the operator.
/// </summary>
public sealed class HostileAgentTests
{
    static readonly ObjectKey Orders = new("shop", "orders");

    [Fact]
    public async Task The_operator_reads_only_a_bounded_part_of_an_endless_agent_response()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var sending = SendEndlessResponseAsync(listener);
        Assert.Empty(await GetReportsAsync(new Uri($"http://{listener.LocalEndpoint}")));
        Assert.InRange(await sending, 1, 32 << 20);
    }

    /// <summary>Sends an endless response until the client disconnects.</summary>
    /// <returns>The number of bytes sent, including those that remain in kernel buffers.</returns>
    static async Task<long> SendEndlessResponseAsync(TcpListener listener)
    {
        using var connection = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        var chunk = new byte[64 << 10];
        Array.Fill(chunk, (byte)' ');
        await connection.SendAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        for (long sent = 0; ; sent += chunk.Length)
        {
            try
            {
                await connection.SendAsync(chunk);
            }
            catch (SocketException)
            {
                return sent;
            }
        }
    }

    [Theory]
    [InlineData("/status")]
    [InlineData("/full")]
    public async Task The_operator_does_not_follow_redirects_from_an_agent(string path)
    {
        var followed = false;
        await using var server = await ServeAsync(async context =>
        {
            if (context.Request.Path == path)
                context.Response.Redirect("/internal", permanent: false, preserveMethod: true);
            followed |= context.Request.Path == "/internal";
            await context.Response.WriteAsync("secret of the internal service");
        });
        await GetReportsAsync(server);
        var rejected = await new AgentClient(DialTo(AddressOf(server))).RequestFullBackupAsync(
            new MemberEndpoint("10.0.0.1", Ports.Client, "orders-1", Tls: null),
            new MemberName("orders", 1),
            "",
            verify: null,
            keep: null,
            password: null,
            TestContext.Current.CancellationToken
        );
        Assert.False(followed);
        Assert.DoesNotContain("secret", rejected?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_backup_to_verify_reaches_the_agent_as_one_escaped_parameter()
    {
        string? requested = null;
        await using var server = await ServeAsync(context =>
        {
            requested = context.Request.Query["verify"];
            return Task.CompletedTask;
        });
        await new AgentClient(DialTo(AddressOf(server))).RequestFullBackupAsync(
            new MemberEndpoint("10.0.0.1", Ports.Client, "orders-1", Tls: null),
            new MemberName("orders", 1),
            "",
            verify: "new&after=old",
            keep: null,
            password: null,
            TestContext.Current.CancellationToken
        );
        Assert.Equal("new&after=old", requested);
    }

    [Fact]
    public async Task An_agent_message_is_truncated_to_a_single_line_before_it_is_written_to_status()
    {
        var text = $"fake:\\nline{new string('a', 5000)}";
        await using var server = await ServeAsync(context =>
            context.Response.WriteAsync(
                $$$"""
                {
                  "location":"s3://evil/x",
                  "lastFailure":{"at":"2026-11-27T20:34:00Z","failure":"Ready","message":"{{{text}}}"}
                }
                """
            )
        );
        var report = await WaitForReportAsync(server);
        // The location comes from the agent's flags, regardless of what the agent reports.
        Assert.Equal("s3://backups/", report.Location);
        Assert.DoesNotContain('\n', report.LastFailure!.Message);
        Assert.True(report.LastFailure.Message.Length < 2000);
        Assert.Equal(BackupReasons.BackupTargetUnreachable, report.LastFailure.Reason);
    }

    [Fact]
    [Tier2]
    public async Task An_agent_response_with_an_unknown_charset_is_ignored()
    {
        await using var server = await ServeAsync(context =>
        {
            context.Response.ContentType = "application/json; charset=none";
            return context.Response.WriteAsync("{}");
        });
        Assert.Empty(await GetReportsAsync(server));
    }

    /// <summary>
    /// Arithmetic on these timestamps overflows, which would make every reconcile of the StoreCluster fail.
    /// </summary>
    [Theory]
    [InlineData(""" "active":true,"clusterId":"cafe","recoverableTo":"9999-12-31T23:59:59.9999999Z" """)]
    [InlineData(""" "recoverableFrom":"0001-01-01T00:00:00Z" """)]
    [InlineData(""" "older":[{"from":"0001-01-01T00:00:00Z","until":"2026-11-27T20:34:00Z"}] """)]
    public async Task An_agent_report_with_an_extreme_timestamp_is_ignored(string times)
    {
        await using var server = await ServeAsync(context => context.Response.WriteAsync($"{{{times}}}"));
        Assert.Empty(await GetReportsAsync(server));
    }

    /// <summary>
    /// An agent without a usable encryption key cannot report a backup location yet. The cluster must still bootstrap.
    /// </summary>
    [Fact]
    public async Task Empty_fields_of_an_agent_report_are_not_written_to_status()
    {
        await using var server = await ServeAsync(context =>
            context.Response.WriteAsync(
                """
                {
                  "location":"",
                  "lastFull":{"id":"","revision":1,"time":"2026-11-27T20:34:00Z","bytes":1,"storedBytes":1}
                }
                """
            )
        );
        var report = await WaitForReportAsync(server);
        Assert.Null(report.Location);
        Assert.Null(report.LastFull);
    }

    /// <summary>
    /// The agent's plaintext port is open to Prometheus, and any pod can reach it by using the same labels as
    /// Prometheus.
    /// </summary>
    [Fact]
    public void The_operator_can_request_a_backup_but_a_metrics_client_cannot()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("orders", Scenario.Spec(1));
        var member = simulation.Store.Groups[0].Leader!.Process!;
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"http://{member.Ip}/full?after="));
        using var response = simulation.Store.Backups.Respond(member, request, simulation.Writes, isPlaintext: true);
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        simulation.Backup("now", "orders");
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(5),
            () => $"{simulation.Backup("now").Status}"
        );
    }

    /// <summary>
    /// If the restore did not wait, it would discard the current data and rely on a safety backup that does not exist.
    /// </summary>
    [Fact]
    [Tier2]
    public void A_restore_waits_while_other_agents_cannot_see_the_safety_backup_that_one_agent_reports()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("orders", Scenario.Spec(3));
        simulation.Store.Backups.Compromised = simulation.Store.Groups[0].Leader!.Process!;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = "orders@incarnation=1",
            }
        );
        simulation.Store.Backups.Stuck = true;
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, simulation.Restore("back").Status!.Phase);
        simulation.Store.Backups.Stuck = false;
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    /// <summary>
    /// Retries until the agent's report arrives. The operator waits only two seconds for an agent, which may be too
    /// short on a busy machine.
    /// </summary>
    static async Task<AgentReport> WaitForReportAsync(WebApplication server)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(30));
        while (true)
        {
            if ((await GetReportsAsync(server)).Values.FirstOrDefault() is { } report)
                return report;
            timeout.Token.ThrowIfCancellationRequested();
        }
    }

    static Task<IReadOnlyDictionary<MemberName, AgentReport>> GetReportsAsync(WebApplication server) =>
        GetReportsAsync(AddressOf(server));

    static Task<IReadOnlyDictionary<MemberName, AgentReport>> GetReportsAsync(Uri server) =>
        new AgentClient(DialTo(server)).GetReportsAsync(
            Orders,
            [
                new V1Pod
                {
                    Metadata = new V1ObjectMeta { Name = "orders-1-0" },
                    Spec = new V1PodSpec
                    {
                        Containers =
                        [
                            new V1Container { Name = ContainerNames.Agent, Args = ["--location=s3://backups"] },
                        ],
                    },
                    Status = new V1PodStatus { Phase = "Running", PodIP = "10.0.0.1" },
                },
            ],
            TestContext.Current.CancellationToken
        );

    /// <summary>Returns the operator's real pod dialer, redirected to the test server.</summary>
    static MemberDialer DialTo(Uri server) =>
        (endpoint, onCertificate) =>
            new RedirectingHandler(server) { InnerHandler = MemberConnection.Open(endpoint, onCertificate) };

    static Uri AddressOf(WebApplication server) => new(server.Urls.Single());

    sealed class RedirectingHandler(Uri to) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            request.RequestUri = new Uri(to, request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }

    static async Task<WebApplication> ServeAsync(RequestDelegate response)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(response);
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }
}
