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

namespace Operator.Tests;

/// <summary>O3, O4 and O11: somebody has taken over one agent, and answers the operator as he likes.</summary>
public sealed class HostileAgentTests
{
    static readonly ObjectKey Orders = new("shop", "orders");

    [Fact]
    public async Task An_agent_answers_without_end_and_little_of_it_is_read()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var sending = SendWithoutEndAsync(listener);
        Assert.Empty(await AskAsync(new Uri($"http://{listener.LocalEndpoint}")));
        Assert.InRange(await sending, 1, 32 << 20);
    }

    /// <returns>The bytes that the one who asked has taken, and what the kernel holds of them.</returns>
    static async Task<long> SendWithoutEndAsync(TcpListener listener)
    {
        using var connection = await listener.AcceptSocketAsync(TestContext.Current.CancellationToken);
        var piece = new byte[64 << 10];
        Array.Fill(piece, (byte)' ');
        await connection.SendAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        for (long sent = 0; ; sent += piece.Length)
        {
            try
            {
                await connection.SendAsync(piece);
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
    public async Task An_agent_leads_elsewhere_and_the_operator_does_not_follow(string path)
    {
        var followed = false;
        await using var server = await ServeAsync(async context =>
        {
            if (context.Request.Path == path)
                context.Response.Redirect("/internal", permanent: false, preserveMethod: true);
            followed |= context.Request.Path == "/internal";
            await context.Response.WriteAsync("secret of the internal service");
        });
        await AskAsync(server);
        var refused = await new AgentClient(DialTo(AddressOf(server))).RequestFullBackupAsync(
            new MemberEndpoint("10.0.0.1", Ports.Client, "orders-1", Tls: null),
            new MemberName("orders", 1),
            "",
            password: null,
            TestContext.Current.CancellationToken
        );
        Assert.False(followed);
        Assert.DoesNotContain("secret", refused?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_an_agent_says_goes_into_a_status_in_one_line_and_cut_off()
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
        var report = await ReportAsync(server);
        // Where it was told to keep them, whatever it says.
        Assert.Equal("s3://backups/", report.Location);
        Assert.DoesNotContain('\n', report.LastFailure!.Message);
        Assert.True(report.LastFailure.Message.Length < 2000);
        Assert.Equal(BackupReasons.BackupTargetUnreachable, report.LastFailure.Reason);
    }

    [Fact]
    public async Task An_agent_answers_in_letters_that_nobody_knows_and_is_as_good_as_none()
    {
        await using var server = await ServeAsync(context =>
        {
            context.Response.ContentType = "application/json; charset=none";
            return context.Response.WriteAsync("{}");
        });
        Assert.Empty(await AskAsync(server));
    }

    /// <summary>With a minute more or a second less, such times are none. Each pass over its StoreCluster would end
    /// there.</summary>
    [Theory]
    [InlineData(""" "turn":true,"clusterId":"cafe","recoverableTo":"9999-12-31T23:59:59.9999999Z" """)]
    [InlineData(""" "recoverableFrom":"0001-01-01T00:00:00Z" """)]
    [InlineData(""" "older":[{"from":"0001-01-01T00:00:00Z","until":"2026-11-27T20:34:00Z"}] """)]
    public async Task An_agent_tells_of_a_time_at_the_end_of_the_calendar_and_is_as_good_as_none(string times)
    {
        await using var server = await ServeAsync(context => context.Response.WriteAsync($"{{{times}}}"));
        Assert.Empty(await AskAsync(server));
    }

    /// <summary>An agent without a usable key knows no location yet. Its cluster has to form all the same.</summary>
    [Fact]
    public async Task What_an_agent_leaves_empty_does_not_go_into_a_status()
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
        var report = await ReportAsync(server);
        Assert.Null(report.Location);
        Assert.Null(report.LastFull);
    }

    /// <summary>Prometheus reads metrics at the port that takes requests, and any pod may be labelled like
    /// it.</summary>
    [Fact]
    public void Somebody_who_may_only_read_metrics_has_no_backup_taken_and_the_operator_has()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("orders", Scenario.Spec(1));
        var member = simulation.Store.Groups[0].Leader!.Process!;
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"http://{member.Ip}/full?after="));
        using var answer = simulation.Store.Backups.Answer(member, request, simulation.Writes, inClear: true);
        Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
        simulation.Backup("now", "orders");
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(5),
            () => $"{simulation.Backup("now").Status}"
        );
    }

    /// <summary>The old state would be given up for a backup that does not exist.</summary>
    [Fact]
    public void An_agent_claims_a_safety_backup_that_the_others_do_not_see_and_it_is_waited_for()
    {
        using var simulation = new Simulation();
        simulation.ApplyBackedUp("orders", Scenario.Spec(3));
        simulation.Store.Backups.Liar = simulation.Store.Groups[0].Leader!.Process!;
        simulation.Restore(
            "back",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = "orders@epoch=1",
            }
        );
        simulation.Store.Backups.Stuck = true;
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, simulation.Restore("back").Status!.Phase);
        simulation.Store.Backups.Stuck = false;
        simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
    }

    /// <summary>The operator waits two seconds for an agent, and a busy machine may need longer.</summary>
    static async Task<AgentReport> ReportAsync(WebApplication server)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        patience.CancelAfter(TimeSpan.FromSeconds(30));
        while (true)
        {
            if ((await AskAsync(server)).Values.FirstOrDefault() is { } report)
                return report;
            patience.Token.ThrowIfCancellationRequested();
        }
    }

    static Task<IReadOnlyDictionary<MemberName, AgentReport>> AskAsync(WebApplication server) =>
        AskAsync(AddressOf(server));

    static Task<IReadOnlyDictionary<MemberName, AgentReport>> AskAsync(Uri server) =>
        new AgentClient(DialTo(server)).AllAsync(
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

    /// <summary>The operator's own way to pods, to where the test listens.</summary>
    static MemberDialer DialTo(Uri server) =>
        (endpoint, shown) => new Elsewhere(server) { InnerHandler = MemberConnection.Open(endpoint, shown) };

    static Uri AddressOf(WebApplication server) => new(server.Urls.Single());

    sealed class Elsewhere(Uri to) : DelegatingHandler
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

    static async Task<WebApplication> ServeAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(answer);
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }
}
