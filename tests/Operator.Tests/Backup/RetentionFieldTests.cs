using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Testing.Model;
using Xunit;

namespace Operator.Tests;

[AlsoInSoak(Shard.Backups)]
public sealed class RetentionFieldTests
{
    [Fact]
    public void A_retention_field_changes_only_its_own_value_with_any_image()
    {
        var random = new Random(Seeds.One());
        for (var i = 0; i < 100; i++)
        {
            var fields = RetentionFlags.Choose(random);
            var passed = RetentionFlags.Parse(AgentOf(fields).Args);
            Assert.Equal(fields.Independent, passed.Independent);
            Assert.Equal(fields.Independent, passed.Released);
        }
    }

    /// <summary>An agent of version 0.1.0 rejects --unencrypted, and a later one recognizes these settings.</summary>
    [Fact]
    public void An_agent_without_a_key_gets_the_settings_that_identify_the_operator()
    {
        var agent = AgentOf(new(null, null, null, null, null));
        Assert.DoesNotContain("--unencrypted", agent.Args);
        Assert.Contains(agent.Args, argument =>
            argument.StartsWith("--listen-control-urls=", StringComparison.Ordinal)
        );
        Assert.Contains(agent.Args, argument => argument.Split('=', '/') is ["--cluster-name", _, _]);
        Assert.Equal("metadata.name", agent.Env.Single(each => each.Name == "POD_NAME").ValueFrom.FieldRef.FieldPath);
    }

    static V1Container AgentOf(RetentionFlags fields)
    {
        var backup = new BackupSpec
        {
            Target = new() { S3 = new() { Bucket = "backups" } },
            Unencrypted = true,
            Retention = new()
            {
                PitrDays = fields.PitrDays,
                Hourly = fields.Hourly,
                Daily = fields.Daily,
                Weekly = fields.Weekly,
                Minimum = fields.Minimum,
            },
        };
        var cluster = new World().Spec(spec => spec with { Backup = backup }).View().Cluster;
        var member = new MemberName(cluster.Name(), 1);
        return MemberStatefulSet
            .Build(
                Planner.Features,
                cluster,
                member,
                BootstrapMode.Seed(member, cluster.Namespace()),
                "token",
                "store:1"
            )
            .Spec.Template.Spec.Containers.Single(container => container.Name == ContainerNames.Agent);
    }
}
