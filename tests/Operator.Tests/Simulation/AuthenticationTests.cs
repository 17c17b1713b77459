using System.Text.Json.Nodes;
using Google.Protobuf;
using Operator.Core;
using Xunit;

namespace Operator.Tests;

/// <summary>What people do to users and Secrets behind the operator's back.</summary>
public sealed class AuthenticationTests
{
    const string Cluster = Scenario.Cluster;

    [Fact]
    public void A_Secret_that_never_comes_keeps_nothing_from_running_and_costs_no_write()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(3)));
        simulation.RunUntil(
            () => simulation.Cluster(Cluster).Status is { ReadyReplicas: 3, Operation: null },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Cluster)
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal("RootSecretMissing", Reason(simulation));
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(10));
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
    }

    /// <summary>Members take the name in the operator's certificate for its user and refuse it nothing: it logs in all
    /// the same, and agents get a login of theirs.</summary>
    [Fact]
    public void With_client_certificates_too_backup_agents_get_a_login()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.BackedUp(Scenario.Asking(Scenario.Spec(1)), "backups"));
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Contains(OwnLogin.Agents.User, simulation.Store.Groups[0].Users.Users.Keys);
    }

    [Fact]
    public void Locked_out_it_tries_seldom_and_the_right_password_lets_it_in_and_restores_its_user()
    {
        using var simulation = Asking();
        var users = simulation.Store.Groups[0].Users;
        users.Users.Remove(OwnLogin.Operator.User);
        users.SetPassword("root", "changed by hand");
        simulation.RunUntil(
            () => Reason(simulation) == "LockedOut",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(2));
        Assert.InRange(simulation.Writes.Writes.Count - writes, 0, 10);
        simulation.Secret("root", "changed by hand");
        simulation.RunUntilSettled(Cluster);
        Assert.True(users.Users[OwnLogin.Operator.User].Root);
    }

    [Fact]
    public void A_lost_Secret_of_the_operator_is_made_anew()
    {
        using var simulation = Asking();
        simulation.Delete("secrets", OwnLogin.Operator.SecretOf(Cluster));
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.RunUntilSettled(Cluster);
        Assert.Contains("of the Secret root", WorldState.Of(simulation), StringComparison.Ordinal);
    }

    /// <summary>kubectl delete secrets --all, and root's is made again at once or when somebody reads status.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(600)]
    public void All_Secrets_are_lost_and_nobody_is_locked_out(int seconds)
    {
        using var simulation = Asking();
        simulation.Delete("secrets", OwnLogin.Operator.SecretOf(Cluster));
        simulation.Delete("secrets", "root");
        simulation.Run(TimeSpan.FromSeconds(seconds));
        simulation.Secret("root", "second");
        simulation.RunUntil(
            () => simulation.Store.Groups[0].Users.Users["root"].Password == "second",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Contains("of the Secret root", WorldState.Of(simulation), StringComparison.Ordinal);
    }

    [Fact]
    public void Authentication_that_was_turned_on_by_hand_is_taken_over_when_the_spec_says_so()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;
        users.Users["root"] = new("by hand", Root: true);
        Assert.Null(users.Enable());
        simulation.RunUntil(
            () => simulation.Cluster(Cluster).Status!.Members![0].Reason == Core.Reason.AccessDenied,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Secret("root", "by hand");
        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);
        Assert.True(users.Users[OwnLogin.Operator.User].Root);
    }

    /// <summary>O16. Somebody may have taken over the member that says so.</summary>
    [Fact]
    public void A_member_that_does_not_know_the_role_of_backup_agents_is_named_and_nobody_gets_roots_instead()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Store.Backups.Buckets.Add("backups");
        simulation.Apply(Cluster, Scenario.BackedUp(Scenario.Asking(Scenario.Spec(3)), "backups"));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users.Users;
        Assert.Equal((false, true), (users[OwnLogin.Agents.User].Root, users[OwnLogin.Agents.User].BacksUp));
        Assert.All(simulation.Store.Processes, process => Assert.Equal(OwnLogin.Agents.User, process.Agent!["user"]));

        var member = simulation.Store.Groups[0].Leader!.Process!;
        member.Pretence = method =>
            method.EndsWith("/Role", StringComparison.Ordinal)
                ? throw new SimulatedRefusal(12, "unknown service storecluster.backup.Backup")
                : default(IMessage);
        simulation.Delete("secrets", OwnLogin.Agents.SecretOf(Cluster));
        simulation.RunUntil(
            () => Reason(simulation) == "BackupRoleUnknown",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.False(users[OwnLogin.Agents.User].Root);

        member.Pretence = null;
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Equal((false, true), (users[OwnLogin.Agents.User].Root, users[OwnLogin.Agents.User].BacksUp));
    }

    [Fact]
    public void Agents_that_an_earlier_operator_gave_its_own_login_back_up_and_lose_it()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Store.Backups.Buckets.Add("backups");
        var spec = Scenario.BackedUp(Scenario.Asking(Scenario.Spec(1)), "backups");
        simulation.Apply(Cluster, spec);
        simulation.RunUntilSettled(Cluster);
        simulation.Apply(Cluster, spec with { Paused = true });
        simulation.Run(TimeSpan.FromSeconds(10));
        LeaveAsEarlier(simulation);

        simulation.Backup("now", Cluster);
        simulation.RunUntil(
            () => simulation.Backup("now").Status is { Phase: StoreBackupStatus.Succeeded },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Cluster)
        );
        Assert.Equal(OwnLogin.Operator.User, LoginOfAgent(simulation));

        simulation.Apply(Cluster, spec);
        simulation.RunUntilSettled(Cluster);
        Assert.Equal(OwnLogin.Agents.User, LoginOfAgent(simulation));
        var user = simulation.Store.Groups[0].Users.Users[OwnLogin.Agents.User];
        Assert.Equal((false, true), (user.Root, user.BacksUp));
    }

    /// <summary>The cluster as an operator left it for which agents had no login of their own.</summary>
    static void LeaveAsEarlier(Simulation simulation)
    {
        foreach (var set in simulation.Table.List("statefulsets"))
        {
            var earlier = JsonNode
                .Parse(
                    set.ToJsonString()
                        .Replace(OwnLogin.Agents.User, OwnLogin.Operator.User, StringComparison.Ordinal)
                        .Replace(
                            OwnLogin.Agents.SecretOf(Cluster),
                            OwnLogin.Operator.SecretOf(Cluster),
                            StringComparison.Ordinal
                        )
                )!
                .AsObject();
            earlier["metadata"]!["annotations"]![Annotations.Applied] = "earlier";
            earlier["spec"]!["template"]!["metadata"]!["annotations"]![Annotations.Render] = "earlier";
            simulation.Table.Put("statefulsets", earlier);
        }

        foreach (var pod in simulation.Table.List("pods"))
            simulation.Table.Delete("pods", ObjectTable.KeyOf(pod));
        simulation.Delete("secrets", OwnLogin.Agents.SecretOf(Cluster));
        simulation.Store.Groups[0].Users.Users.Remove(OwnLogin.Agents.User);
        var cluster = simulation.Table.Get("storeclusters", Simulation.Key(Cluster))!.DeepClone().AsObject();
        cluster["status"]!["journal"]!["auth"]!.AsObject().Remove("agentLogin");
        simulation.Table.Put("storeclusters", cluster);
        simulation.RunUntil(
            () => simulation.Store.Processes.Any() && LoginOfAgent(simulation) == OwnLogin.Operator.User,
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Cluster)
        );
    }

    static string LoginOfAgent(Simulation simulation) => Assert.Single(simulation.Store.Processes).Agent!["user"];

    static Simulation Asking()
    {
        var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);
        return simulation;
    }

    static string? Reason(Simulation simulation) =>
        simulation
            .Cluster(Cluster)
            .Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.AuthReady)
            ?.Reason;
}
