using Google.Protobuf;
using Operator.Core.Auth;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>What people do to users and Secrets behind the operator's back.</summary>
public sealed class AuthenticationTests
{
    const string Cluster = Scenario.Cluster;
    const string ClientUser = Cluster + "-client";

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
        Assert.Contains(SystemUser.Agents.User, simulation.Store.Groups[0].Users.Users.Keys);
    }

    [Fact]
    public void Locked_out_it_tries_seldom_and_the_right_password_lets_it_in_and_restores_its_user()
    {
        using var simulation = Asking();
        var users = simulation.Store.Groups[0].Users;
        users.Users.Remove(SystemUser.Operator.User);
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
        Assert.True(users.Users[SystemUser.Operator.User].Root);
    }

    [Fact]
    public void A_lost_Secret_of_the_operator_is_made_anew()
    {
        using var simulation = Asking();
        simulation.Delete("secrets", SystemUser.Operator.SecretOf(Cluster));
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
        simulation.Delete("secrets", SystemUser.Operator.SecretOf(Cluster));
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
            () => simulation.Cluster(Cluster).Status!.Members![0].Reason == Api.Reason.AccessDenied,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Secret("root", "by hand");
        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);
        Assert.True(users.Users[SystemUser.Operator.User].Root);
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
        Assert.Equal((false, true), (users[SystemUser.Agents.User].Root, users[SystemUser.Agents.User].BacksUp));
        Assert.All(simulation.Store.Processes, process => Assert.Equal(SystemUser.Agents.User, process.Agent!["user"]));

        var member = simulation.Store.Groups[0].Leader!.Process!;
        member.Pretence = method =>
            method.EndsWith("/Role", StringComparison.Ordinal)
                ? throw new SimulatedRefusal(12, "unknown service storecluster.backup.Backup")
                : default(IMessage);
        simulation.Delete("secrets", SystemUser.Agents.SecretOf(Cluster));
        simulation.RunUntil(
            () => Reason(simulation) == "BackupRoleUnknown",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.False(users[SystemUser.Agents.User].Root);

        member.Pretence = null;
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Equal((false, true), (users[SystemUser.Agents.User].Root, users[SystemUser.Agents.User].BacksUp));
    }

    [Fact]
    public void Members_reject_clients_while_the_root_Secret_is_missing()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(3)));
        simulation.RunUntil(
            () =>
            {
                Assert.All(simulation.Store.Processes, process => Assert.NotNull(process.SetupPassword));
                return simulation.Store.Processes.Count() == 3;
            },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Cluster)
        );
        var conditions = simulation.Cluster(Cluster).Status!.Conditions!;
        Assert.Equal("False", conditions.Single(condition => condition.Type == ConditionTypes.Available).Status);

        simulation.Secret("root", "first");
        simulation.RunUntilSettled(Cluster);
        Assert.True(simulation.Store.Groups[0].Users.Enabled);
    }

    /// <summary>Neither direction may leave a member that rejects every client.</summary>
    [Fact]
    public void Authentication_is_enabled_before_members_require_it_and_disabled_after_they_stop()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;

        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(3)));
        RunUntil(() => Requiring() == 3);
        simulation.Apply(Cluster, Scenario.Spec(3));
        RunUntil(() => !users.Enabled);

        int Requiring() => simulation.Store.Processes.Count(process => process.SetupPassword is not null);
        void RunUntil(Func<bool> done) =>
            simulation.RunUntil(
                () =>
                {
                    Assert.True(users.Enabled || Requiring() == 0);
                    return done();
                },
                TimeSpan.FromMinutes(10),
                () => simulation.Describe(Cluster)
            );
    }

    [Fact]
    public void No_root_access_that_was_granted_anonymously_survives()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;
        foreach (var name in new[] { "root", "intruder", ClientUser })
            users.Users[name] = new("planted", Root: true);
        // Another one is added after the operator has listed the users.
        simulation.Store.Processes.Single().Pretence = method =>
        {
            if (
                method.EndsWith("/AuthEnable", StringComparison.Ordinal)
                && users.Users.TryAdd("late", new("planted", Root: true))
            )
                users.Revision++;
            return null;
        };

        simulation.Apply(Cluster, Scenario.Asking(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);

        Assert.Equal(
            ["root", SystemUser.Operator.User],
            users.Users.Where(user => user.Value.Root).Select(user => user.Key)
        );
        Assert.Equal(
            ["intruder", "late"],
            users.Users.Where(user => user.Value.Password == "planted").Select(user => user.Key)
        );
    }

    [Fact]
    public void The_user_of_the_client_certificate_is_created_and_restored()
    {
        using var simulation = Asking();
        var users = simulation.Store.Groups[0].Users.Users;
        var wanted = new SimulatedUsers.User("", Root: false, ReadsAndWrites: true);
        Assert.Equal(wanted, users[ClientUser]);

        users.Remove(ClientUser);
        simulation.RunUntil(
            () => users.GetValueOrDefault(ClientUser) == wanted,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
    }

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
