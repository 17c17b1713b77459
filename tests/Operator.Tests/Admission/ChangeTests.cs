using System.Text.Json.Nodes;
using Xunit;

namespace Operator.Tests;

/// <summary>What an API server with the generated definitions lets people change.</summary>
public sealed class ChangeTests
{
    static readonly CrdAdmission Admission = new(cel: true);

    [Theory]
    [InlineData("""{"from":{"s3":{"bucket":"backups","credentialsSecretRef":{"name":"other"}}}}""", true)]
    [InlineData("""{"from":{"s3":{"bucket":"backups","endpoint":"https://minio.example"}}}""", true)]
    [InlineData("""{"from":{"s3":{"bucket":"others"}}}""", false)]
    [InlineData("""{"from":{"s3":{"bucket":"backups","prefix":"orders"}}}""", false)]
    [InlineData("""{"from":{"volume":{"claimName":"backups"}}}""", false)]
    [InlineData("""{"from":{"s3":{"bucket":"backups"}},"time":"2026-11-27T20:34:00Z"}""", false)]
    [InlineData("""{"backupRef":{"name":"monday"}}""", false)]
    public void What_a_cluster_began_with_may_be_reached_otherwise_and_stays(string restore, bool isLetIn)
    {
        const string Began = """{"from":{"s3":{"bucket":"backups","credentialsSecretRef":{"name":"one"}}}}""";
        var refusal = Refusal(
            $$"""{"bootstrap":{"restore":{{Began}} } }""",
            $$"""{"bootstrap":{"restore":{{restore}} } }"""
        );
        Assert.Equal(
            !isLetIn,
            refusal?.Contains("bootstrap.restore cannot be changed", StringComparison.Ordinal) == true
        );
    }

    [Theory]
    [InlineData("""{"image":"a/b"}""", """{"image":"a/b","version":"1.5.0"}""", null)]
    [InlineData("""{"image":"a/b:1.4.0"}""", """{"image":"a/b:1.4.0","version":"1.4.0"}""", null)]
    [InlineData("""{"image":"a/b:1.4.0"}""", """{"image":"a/b:1.4.0","version":"1.5.0"}""", "version does nothing")]
    [InlineData(
        """{"image":"a/b:1.4.0","version":"1.5.0"}""",
        """{"image":"a/b:1.4.0","version":"1.5.0","replicas":5}""",
        null
    )]
    [InlineData("{}", """{"monitoring":{"labels":{"release":"prometheus"}}}""", "write mode: PodMonitor")]
    [InlineData("{}", """{"monitoring":{"labels":{"release":"prometheus"},"mode":"PodMonitor"}}""", null)]
    [InlineData(
        """{"tls":{"peer":{"issuer":{"certManager":{"issuerRef":{"name":"a"}}}}}}""",
        """
            {"tls":{
              "peer":{"issuer":{"certManager":{"issuerRef":{"name":"a"}}}},
              "rotateCABefore":"2026-11-27T20:34:00Z"
            }}
            """,
        "is for selfSigned issuers"
    )]
    [InlineData("""{"tls":{"peer":{}}}""", """{"tls":{"peer":{},"rotateCABefore":"2026-11-27T20:34:00Z"}}""", null)]
    [InlineData(
        """{"tls":{"client":{}}}""",
        """{"tls":{"client":{"issuer":{"selfSigned":{},"certManager":{"issuerRef":{"name":"a"}}}}}}""",
        "cannot be changed: make another StoreCluster"
    )]
    public void What_would_do_nothing_is_refused_with_what_to_do(string old, string changed, string? words)
    {
        var refusal = Refusal(old, changed);
        Assert.Equal(words is null, refusal is null);
        Assert.Contains(words ?? "", refusal ?? "", StringComparison.Ordinal);
    }

    static string? Refusal(string old, string changed) => Admission.Refusal("orders", Filled(changed), Filled(old));

    static JsonObject Filled(string spec) => CrdAdmission.Filled((JsonObject)JsonNode.Parse(spec)!);
}
