using System.Text;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Verifies that an unmodified etcdctl prints the same output for the store as for etcd.</summary>
public sealed class EtcdctlTests
{
    static readonly string SessionFile = Path.Combine(Repository.Root, "tests/EndToEnd.Tests/Etcdctl/session.txt");
    static readonly string AuthSessionFile = Path.Combine(
        Repository.Root,
        "tests/EndToEnd.Tests/Etcdctl/auth-session.txt"
    );

    /// <summary>Keeps password hashing fast, because every command with --user authenticates again.</summary>
    const string FastPasswordHashing = "--bcrypt-cost=4";

    [Fact]
    public Task Etcdctl_prints_the_same_output_for_the_store_as_for_etcd() =>
        CompareAsync(Product.Store, "3.4", members: 1, SessionFile);

    [Theory]
    [Soak(Shard.Compatibility)]
    [InlineData("3.4", 1)]
    [InlineData("3.5", 3)]
    public Task Users_roles_and_permissions_behave_as_in_etcd(string etcdctl, int members) =>
        CompareAsync(Product.Store, etcdctl, members, AuthSessionFile);

    /// <summary>Uses --cacert, --cert and --key. The members also use TLS for peer traffic.</summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Etcdctl_prints_the_same_output_over_TLS()
    {
        using var certificates = new ClusterCertificates();
        await CompareAsync(Product.Store, "3.5", members: 3, SessionFile, certificates);
    }

    /// <summary>
    /// Verifies that the session has no nondeterministic output. Run this test after changing the session or the
    /// comparison.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public Task Etcdctl_prints_the_same_output_for_two_etcd_clusters() =>
        CompareAsync(Product.Etcd, "3.5", members: 1, SessionFile);

    static async Task CompareAsync(
        Product product,
        string etcdctl,
        int members,
        string sessionFile,
        ClusterCertificates? certificates = null
    )
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var etcd = await LoopbackCluster.StartAsync(
            Product.Etcd,
            members,
            certificates,
            cancellationToken,
            FastPasswordHashing
        );
        await using var other = await LoopbackCluster.StartAsync(
            product,
            members,
            certificates,
            cancellationToken,
            FastPasswordHashing
        );
        // Send the commands to the leaders, because only a leader can serve some of them.
        var reference = new EtcdctlSession(etcdctl, etcd, await etcd.LeaderAsync(cancellationToken));
        var candidate = new EtcdctlSession(etcdctl, other, await other.LeaderAsync(cancellationToken));
        var differences = new StringBuilder();
        foreach (var batch in EtcdctlSession.Read(sessionFile))
        foreach (var difference in await Task.WhenAll(batch.Select(DifferenceAsync)))
            differences.Append(difference);
        Assert.True(differences.Length == 0, differences.ToString());

        async Task<string> DifferenceAsync(EtcdctlCommand command)
        {
            var responses = await Task.WhenAll(reference.RunAsync(command), candidate.RunAsync(command));
            // On a busy machine, a watch may be killed before it has printed all events.
            if (command.IsWatch && responses[0] != responses[1])
                responses = await Task.WhenAll(
                    reference.RunAsync(command, timeoutFactor: 5),
                    candidate.RunAsync(command, timeoutFactor: 5)
                );
            return responses[0] == responses[1]
                ? ""
                : $"--- etcdctl {etcdctl} {command}\nexpected:\n{responses[0]}\nfound:\n{responses[1]}\n";
        }
    }
}
