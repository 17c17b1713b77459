using Xunit;

namespace Architecture.Tests;

/// <summary>Checks that a text search for the words that users type finds the page that covers the topic.</summary>
public sealed class SearchTests
{
    [Theory]
    [InlineData("rotate certificates", "store/docs/security.md")]
    [InlineData("restore after quorum loss", "operator/docs/disaster-recovery.md")]
    [InlineData("host control planes", "operator/docs/hosting-control-planes.md")]
    [InlineData("export tenant", "store/docs/tenants.md")]
    [InlineData("RPO", "store/docs/guarantees.md")]
    [InlineData("supported versions", "store/docs/guarantees.md")]
    [InlineData("helm install", "operator/docs/quick-start.md")]
    [InlineData("air-gapped install", "operator/docs/installation.md")]
    [InlineData("hardware requirements", "store/docs/production.md")]
    [InlineData("enable authentication", "store/docs/security.md")]
    [InlineData("encryption at rest", "operator/docs/security.md")]
    [InlineData("mTLS", "operator/docs/security.md")]
    [InlineData("schedule backups to S3", "operator/docs/backup-and-restore.md")]
    [InlineData("point-in-time recovery", "store/docs/backup-and-restore.md")]
    [InlineData("upgrade operator", "operator/docs/upgrades.md")]
    [InlineData("helm rollback", "operator/docs/upgrades.md")]
    [InlineData("drain node", "operator/docs/node-maintenance.md")]
    [InlineData("replace failed member", "operator/docs/disaster-recovery.md")]
    [InlineData("resize volume", "operator/docs/production.md")]
    [InlineData("database space exceeded", "store/docs/disaster-recovery.md")]
    [InlineData("required revision has been compacted", "store/docs/troubleshooting.md")]
    [InlineData("migrate from etcd", "store/docs/migration.md")]
    public void One_line_of_the_page_contains_every_word_of_the_query(string query, string page) =>
        Assert.Contains(File.ReadLines(Path.Combine(Repository.Root, page)), line =>
            query.Split(' ').All(word => line.Contains(word, StringComparison.OrdinalIgnoreCase))
        );
}
