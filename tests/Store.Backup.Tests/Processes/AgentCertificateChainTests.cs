using System.Net;
using Store.Client;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests an agent whose certificate file also contains the intermediate CA that signed it.</summary>
[Tier2]
public sealed class AgentCertificateChainTests : IDisposable
{
    readonly ChainedCertificate chain = new();
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("store-agent-chain-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_agent_sends_its_intermediate_CA_as_a_client_and_as_a_server()
    {
        await using var member = await MemberProcess.StartSingleAsync(chain.MemberFlags);
        var control = $"https://127.0.0.1:{Ports.Allocate()}";
        await using var agent = new AgentUnderTest(
            member.ClientUrl,
            directory.CreateSubdirectory("backups").FullName,
            Path.Combine(directory.FullName, "scratch"),
            [.. chain.ClientFlags, $"--listen-control-urls={control}"]
        );
        await agent.WaitForRevisionAsync(1, Token);

        var caller = new MemberOptions(new Uri(control))
        {
            CAFile = chain.RootFile,
            CertFile = chain.ChainFile,
            KeyFile = chain.KeyFile,
        };
        using var http = new HttpClient(MemberTransport.CreateHandler(caller));
        using var response = await http.PostAsync(new Uri($"{control}/full?after="), null, Token);
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    public void Dispose()
    {
        chain.Dispose();
        directory.Delete(recursive: true);
    }
}
