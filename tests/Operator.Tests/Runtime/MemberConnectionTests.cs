using System.Net;
using System.Net.Security;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Operator.Controller.Members;
using Store.Protocol.Etcdserverpb;
using Store.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the operator's real connections against a server that trusts only a root CA.</summary>
[Tier2]
public sealed class MemberConnectionTests : IDisposable
{
    const ulong MemberId = 7;

    readonly ChainedCertificate chain = new();
    readonly MemberPool members = new(TimeProvider.System, MemberConnection.Open);
    int handshakes;
    string? receivedToken;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_operator_sends_its_intermediate_CA_and_its_token()
    {
        await using var server = await ServeAsync(handshakeDelay: TimeSpan.Zero);
        var member = members.Session(EndpointOf(server, "localhost"), "secret", Token);
        Assert.Equal(MemberId, (await member.Maintenance.StatusAsync(new(), member.LongTimeout)).Header.MemberId);
        Assert.Equal("secret", receivedToken);
    }

    [Fact]
    public async Task A_member_must_have_a_certificate_for_its_host_name_and_not_only_for_its_address()
    {
        await using var server = await ServeAsync(handshakeDelay: TimeSpan.Zero);
        var (report, _) = await members.ReportAsync(EndpointOf(server, "other.invalid"), "secret", Token);
        Assert.Null(report);
        Assert.Null(receivedToken);
    }

    [Fact]
    public async Task A_handshake_that_outlasts_one_call_serves_the_next()
    {
        await using var server = await ServeAsync(handshakeDelay: TimeSpan.FromSeconds(1.5));
        var member = members.Session(EndpointOf(server, "localhost"), token: null, Token);
        var failure = await Assert.ThrowsAsync<RpcException>(async () =>
            await member.Maintenance.StatusAsync(new(), member.Options(TimeSpan.FromMilliseconds(500)))
        );
        Assert.Equal(StatusCode.DeadlineExceeded, failure.StatusCode);
        Assert.Equal(MemberId, (await member.Maintenance.StatusAsync(new(), member.LongTimeout)).Header.MemberId);
        Assert.Equal(1, handshakes);
    }

    public void Dispose()
    {
        members.Dispose();
        chain.Dispose();
    }

    MemberEndpoint EndpointOf(WebApplication server, string host) =>
        new(
            "127.0.0.1",
            new Uri(server.Urls.Single()).Port,
            host,
            MemberTrust.FromPem(
                File.ReadAllText(chain.ChainFile),
                File.ReadAllText(chain.KeyFile),
                File.ReadAllText(chain.RootFile)
            )
        );

    async Task<WebApplication> ServeAsync(TimeSpan handshakeDelay)
    {
        var tls = new TlsHandshakeCallbackOptions
        {
            OnConnection = async context =>
            {
                Interlocked.Increment(ref handshakes);
                await Task.Delay(handshakeDelay, context.CancellationToken);
                return new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = PemFile.Read(chain.ChainFile).WithKey(PemFile.Read(chain.KeyFile)),
                    ClientCertificateRequired = true,
                    CertificateChainPolicy = ChainValidator.Policy(PemFile.Read(chain.RootFile).Certificates()),
                };
            },
        };
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(tls)));
        var server = builder.Build();
        server.Run(RespondAsync);
        await server.StartAsync(Token);
        return server;
    }

    async Task RespondAsync(HttpContext http)
    {
        receivedToken = http.Request.Headers["token"];
        var status = new StatusResponse { Header = new() { MemberId = MemberId } }.ToByteArray();
        byte[] frame = [0, 0, 0, 0, (byte)status.Length, .. status];
        http.Response.ContentType = "application/grpc";
        await http.Response.Body.WriteAsync(frame, http.RequestAborted);
        http.Response.AppendTrailer("grpc-status", "0");
    }
}
