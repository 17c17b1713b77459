using System.Text;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Replication;
using Xunit;

namespace Operator.Tests;

public sealed class SourceCredentialsTests
{
    const string Cluster = """{"endpoints": ["https://east:2379"], "credentialsSecretRef": {"name": "east"}}""";

    [Theory]
    [InlineData(Cluster, "ca.crt other", "ca.crt=east/ca.crt password=root/password")]
    [InlineData(Cluster, "username password", "password=east/password username=east/username")]
    [InlineData(
        """
            {"backup": {"s3": {"bucket": "b", "credentialsSecretRef": {"name": "east"},
             "caSecretRef": {"name": "east", "key": "ca"}}}, "encryptionKeySecretRef": {"name": "east"}}
            """,
        "access-key-id ca key",
        "access-key-id=east/access-key-id ca.crt=east/ca encryption.key=east/key"
    )]
    public void Only_the_entries_that_the_source_needs_are_sent(string source, string keys, string expected)
    {
        var files = SourceCredentials.Read(Spec(source), Secrets(keys, "1")).Credentials!.Files;
        var found = files.Select(file => $"{file.Key}={Encoding.UTF8.GetString(file.Value)}");
        Assert.Equal(expected, string.Join(' ', found.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public void The_version_changes_with_the_source_and_its_Secrets()
    {
        static string Version(string source, string secret) =>
            SourceCredentials.Read(Spec(source), Secrets("ca.crt", secret)).Credentials!.Version;
        Assert.Equal(Version(Cluster, "1"), Version(Cluster, "1"));
        Assert.NotEqual(Version(Cluster, "1"), Version(Cluster, "2"));
        Assert.NotEqual(Version(Cluster, "1"), Version(Cluster.Replace("2379", "2389"), "1"));
    }

    [Fact]
    public void A_missing_or_empty_Secret_is_reported()
    {
        var secrets = Secrets("other", "1");
        Assert.Equal(Reason.SecretInvalid, SourceCredentials.Read(Spec(Cluster), secrets).Error!.Reason);
        secrets.Remove("east");
        Assert.Equal(Reason.SecretMissing, SourceCredentials.Read(Spec(Cluster), secrets).Error!.Reason);
    }

    static StoreClusterSpec Spec(string source) =>
        new()
        {
            Auth = new() { RootSecret = new() { Name = "root" } },
            Replication = new() { Source = KubernetesJson.Deserialize<ReplicationSourceSpec>(source) },
        };

    static Dictionary<string, V1Secret> Secrets(string keys, string version)
    {
        V1Secret Secret(string name, string entries) =>
            new()
            {
                Metadata = new() { Name = name, ResourceVersion = version },
                Data = entries.Split(' ').ToDictionary(key => key, key => Encoding.UTF8.GetBytes($"{name}/{key}")),
            };
        return new(StringComparer.Ordinal) { ["east"] = Secret("east", keys), ["root"] = Secret("root", "password") };
    }
}
