using System.Net;
using System.Net.Security;
using k8s.Models;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Operator.Api;
using Operator.Controller.Certificates;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;
using Store.Tls;
using Xunit;
using static Operator.Tests.TrustWorld;

namespace Operator.Tests;

/// <summary>Tests that CertificatesReady reports the results of handshakes, and not only the Secrets.</summary>
public sealed class HandshakeFailureTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("tls.crt", "not signed by a trusted CA")]
    [InlineData("ca.crt", "it rejects the certificate of the operator")]
    public void The_condition_names_the_TLS_error_and_the_remedy(string file, string error)
    {
        using var world = new TrustWorld();
        var simulation = world.Simulation;
        world.Start(new TlsSpec(), replicas: 1);
        var foreign = world.NewCA().Secret("foreign", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc");
        simulation.Tls.AllowsFailures = true;
        simulation
            .Store.Processes.Single()
            .Certificates!.Overwrite(SimulatedTls.Client, file, OwnedSecret.Text(foreign, file)!);
        world.RunUntil(() => world.Condition.Status == "False");
        Assert.Equal(nameof(TlsReasons.HandshakeFailed), world.Condition.Reason);
        Assert.Matches($"client port of orders-1 fails: .*{error}.* delete pod orders-1-0", world.Condition.Message);

        simulation.Safety.RecordDisruption();
        simulation.Delete("pods", "orders-1-0");
        world.RunUntilValid();
    }

    [Fact]
    public void The_certificates_are_not_called_valid_while_a_member_does_not_respond_to_a_handshake()
    {
        var world = new TlsWorld(1);
        foreach (var side in TlsSides.All)
        {
            var serial = world.Leaf(SecretNames.Member(new(Orders, 1), side)).Serial;
            world.WithHandshake(1, side, new Handshake(serial, AcceptsNext: false));
        }

        V1Condition Condition(ClusterView view)
        {
            var diagnosis = Planner.Diagnose(view);
            var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
            return Conditions.Find(status.Conditions, ConditionTypes.CertificatesReady)!;
        }
        Assert.Equal("all certificates are valid", Condition(world.View()).Message);

        world.Base.Member(1, member => member.IsResponsive = false);
        var silent = Condition(world.View().With(new TlsObservation()));
        Assert.Equal(("Unknown", nameof(TlsReasons.HandshakePending)), (silent.Status, silent.Reason));
        Assert.Contains("orders-1 does not respond to a TLS handshake", silent.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Tier2]
    [InlineData("none", null)]
    [InlineData("foreign certificate", "its certificate from CN=foreign .*: not signed by a trusted CA")]
    [InlineData("foreign trust", "it rejects the certificate of the operator")]
    [InlineData("other name", "its certificate is not valid for orders-1-0.orders-peers.shop.svc")]
    public async Task A_real_handshake_yields_the_error(string fault, string? expected)
    {
        var (now, year) = (DateTime.UtcNow, TimeSpan.FromDays(365));
        var (own, foreign) = (
            CertificateSigner.CreateCA("own", year, now),
            CertificateSigner.CreateCA("foreign", year, now)
        );
        var world = new TlsWorld(1)
            .Put(TlsSide.Client, new(own, Next: null, Previous: null))
            .IssueAll(TlsSide.Client, now);
        var member = new MemberName(Orders, 1);
        var (pem, key) = CertificateSigner.CreateLeaf(
            fault == "foreign certificate" ? foreign : own,
            "member",
            [fault == "other name" ? "other.example" : member.Host(World.Namespace)],
            year,
            now
        );
        await using var server = await ServeAsync(pem, key, trusted: fault == "foreign trust" ? foreign : own);
        var port = new Uri(server.Urls.Single()).Port;
        var probe = new HandshakeProbe(
            (endpoint, shown) => MemberConnection.Open(endpoint with { Port = port }, shown)
        );

        var view = world.View();
        (view.Pods[0].Status.Phase, view.Pods[0].Status.PodIP) = ("Running", "127.0.0.1");
        // A probe that times out has no result, and the next reconcile repeats it.
        Handshake? handshake = null;
        await Wait.UntilAsync(
            async () =>
            {
                handshake = (await probe.ProbeAsync(view, Cancellation)).GetValueOrDefault((member, TlsSide.Client));
                return (expected is null ? handshake?.Serial : handshake?.Error) is not null;
            },
            TimeSpan.FromSeconds(20),
            "the handshake has a result"
        );
        Assert.Matches(expected ?? "^$", handshake!.Error ?? "");
    }

    static async Task<WebApplication> ServeAsync(string pem, string key, Certificate trusted)
    {
        var cas = PemFile.FromText("the CA", trusted.Pem).Certificates();
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = PemFile
                .FromText("the certificate", pem)
                .WithKey(PemFile.FromText("the key", key)),
            ClientCertificateRequired = true,
            CertificateChainPolicy = ChainValidator.Policy(cas),
        };
        var tls = new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(options) };
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(tls)));
        var server = builder.Build();
        await server.StartAsync(Cancellation);
        return server;
    }
}
