using Google.Protobuf;
using Operator.Core.Auth;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests how the operator handles out-of-band changes to users and Secrets.</summary>
public sealed class AuthenticationTests
{
    const string Cluster = Scenario.Cluster;
    const string ClientUser = Cluster + "-client";

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_missing_root_Secret_does_not_block_members_or_cause_repeated_writes()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(3)));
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

    /// <summary>
    /// With mTLS, members use the name in the operator's certificate as the user name and allow all of its requests.
    /// The operator still authenticates with a password, and the backup agents get their own user.
    /// </summary>
    [Fact]
    public void Backup_agents_get_a_user_even_with_mTLS()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.ApplyBackedUp(Cluster, Scenario.WithAuth(Scenario.Spec(1)));
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Contains(SystemUser.Agents.User, simulation.Store.Groups[0].Users.Users.Keys);
    }

    [Fact]
    public void A_clone_is_not_ready_until_it_has_its_own_root_password()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.ApplyBackedUp("source", Scenario.WithAuth(Scenario.Spec(1)));
        var auth = new Api.AuthSpec { RootSecret = new() { Name = "late" } };
        simulation.Apply(Cluster, Scenario.Restored(Scenario.Spec(1), "backups") with { Auth = auth });
        simulation.RunUntil(() => simulation.Store.Groups.Count == 2, TimeSpan.FromMinutes(1), () => "no clone runs");
        // A backup contains the users of its cluster.
        var (source, clone) = (simulation.Store.Groups[0].Users, simulation.Store.Groups[1].Users);
        foreach (var (name, user) in source.Users)
            clone.Users[name] = user;
        Assert.Null(clone.Enable());

        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(simulation.HasCondition(Cluster, ConditionTypes.AuthReady, "False"), simulation.Describe(Cluster));
        Assert.True(simulation.HasCondition(Cluster, ConditionTypes.Ready, "False"), simulation.Describe(Cluster));

        simulation.Secret("late", "second");
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("second", clone.Users["root"].Password);
    }

    /// <summary>This is also the state after a restore of data whose passwords are unknown.</summary>
    [Fact]
    public void The_operator_resets_both_passwords_if_the_store_has_others()
    {
        using var simulation = CreateWithAuth();
        var users = ChangeBothPasswords(simulation);
        simulation.Secret("root", "second");
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("second", users.Users["root"].Password);
        Assert.True(users.Users[SystemUser.Operator.User].Root);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_locked_out_operator_backs_off_until_it_has_the_root_password_or_a_member_restarts(bool isKnown)
    {
        using var simulation = CreateWithAuth();
        var users = ChangeBothPasswords(simulation);
        simulation.Delete("secrets", SystemUser.Operator.SecretOf(Cluster));
        simulation.RunUntil(
            () => Reason(simulation) == "LockedOut",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Run(TimeSpan.FromSeconds(10));
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(2));
        // Each attempt tries three passwords, and is repeated every 30 seconds.
        Assert.InRange(simulation.Writes.Writes.Count - writes, 0, 15);

        if (isKnown)
            simulation.Secret("root", "changed manually");
        else
            simulation.Delete("pods", $"{Cluster}-1-0");
        simulation.RunUntilSettled(Cluster);
        Assert.True(users.Users[SystemUser.Operator.User].Root);
    }

    [Fact]
    public void A_deleted_operator_Secret_is_recreated()
    {
        using var simulation = CreateWithAuth();
        simulation.Delete("secrets", SystemUser.Operator.SecretOf(Cluster));
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.RunUntilSettled(Cluster);
        Assert.Contains("(from Secret) root", WorldState.Of(simulation), StringComparison.Ordinal);
    }

    /// <summary>
    /// Simulates <c>kubectl delete secrets --all</c>. The root Secret is recreated either immediately or after a user
    /// reads the status.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(0)]
    [InlineData(600)]
    public void Deleting_all_Secrets_does_not_lock_out_the_operator(int seconds)
    {
        using var simulation = CreateWithAuth();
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
        Assert.Contains("(from Secret) root", WorldState.Of(simulation), StringComparison.Ordinal);
    }

    [Fact]
    public void Manually_enabled_authentication_is_adopted_once_the_spec_enables_it()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;
        users.Users["root"] = new("set manually", Root: true);
        Assert.Null(users.Enable());
        simulation.RunUntil(
            () => simulation.Cluster(Cluster).Status!.Members![0].Reason == Api.Reason.AccessDenied,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Secret("root", "set manually");
        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);
        Assert.True(users.Users[SystemUser.Operator.User].Root);
    }

    /// <summary>The member that reports the role as unknown may be compromised.</summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_unknown_backup_role_is_reported_and_agents_do_not_get_the_root_role_instead()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Store.Backups.Buckets.Add("backups");
        simulation.Apply(Cluster, Scenario.BackedUp(Scenario.WithAuth(Scenario.Spec(3)), "backups"));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users.Users;
        Assert.Equal((false, true), (users[SystemUser.Agents.User].Root, users[SystemUser.Agents.User].HasBackupRole));
        Assert.All(simulation.Store.Processes, process => Assert.Equal(SystemUser.Agents.User, process.Agent!["user"]));

        var member = simulation.Store.Groups[0].Leader!.Process!;
        member.ForgeResponse = method =>
            method.EndsWith("/Role", StringComparison.Ordinal)
                ? throw new SimulatedRejection(12, "unknown service storecluster.backup.Backup")
                : default(IMessage);
        simulation.Delete("secrets", SystemUser.Agents.SecretOf(Cluster));
        simulation.RunUntil(
            () => Reason(simulation) == "BackupRoleUnknown",
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.False(users[SystemUser.Agents.User].Root);

        member.ForgeResponse = null;
        simulation.RunUntilSettled(Cluster);
        Assert.Equal("AuthEnabled", Reason(simulation));
        Assert.Equal((false, true), (users[SystemUser.Agents.User].Root, users[SystemUser.Agents.User].HasBackupRole));
    }

    [Fact]
    public void Members_reject_clients_while_the_root_Secret_is_missing()
    {
        using var simulation = new Simulation();
        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(3)));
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

    /// <summary>
    /// While authentication is being enabled or disabled, a member must never end up rejecting every client.
    /// </summary>
    [Fact]
    public void Authentication_is_enabled_before_members_require_it_and_disabled_after_they_stop()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.Spec(3));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;

        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(3)));
        RunUntil(() => CountMembersRequiringAuth() == 3);
        simulation.Apply(Cluster, Scenario.Spec(3));
        RunUntil(() => !users.Enabled);

        int CountMembersRequiringAuth() =>
            simulation.Store.Processes.Count(process => process.SetupPassword is not null);
        void RunUntil(Func<bool> done) =>
            simulation.RunUntil(
                () =>
                {
                    Assert.True(users.Enabled || CountMembersRequiringAuth() == 0);
                    return done();
                },
                TimeSpan.FromMinutes(10),
                () => simulation.Describe(Cluster)
            );
    }

    [Fact]
    public void Root_access_that_was_granted_anonymously_is_revoked()
    {
        using var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Cluster);
        var users = simulation.Store.Groups[0].Users;
        foreach (var name in new[] { "root", "intruder", ClientUser })
            users.Users[name] = new("planted", Root: true);
        // Another root user is added after the operator has listed the users.
        simulation.Store.Processes.Single().ForgeResponse = method =>
        {
            if (
                method.EndsWith("/AuthEnable", StringComparison.Ordinal)
                && users.Users.TryAdd("late", new("planted", Root: true))
            )
                users.Revision++;
            return null;
        };

        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(1)));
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
        using var simulation = CreateWithAuth();
        var users = simulation.Store.Groups[0].Users.Users;
        var wanted = new SimulatedUsers.User("", Root: false, HasReadWriteRole: true);
        Assert.Equal(wanted, users[ClientUser]);

        users.Remove(ClientUser);
        simulation.RunUntil(
            () => users.GetValueOrDefault(ClientUser) == wanted,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Cluster)
        );
    }

    [Fact]
    public void The_Secret_of_the_agents_exists_before_the_first_member()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.BackedUp(Scenario.WithAuth(Scenario.Spec(1)), "backups"));
        simulation.RunUntil(() => simulation.HasMember("orders-1"), TimeSpan.FromMinutes(1), () => "no member exists");
        Assert.NotNull(simulation.Table.Get("secrets", Simulation.Key("orders-agent-login")));
    }

    static SimulatedUsers ChangeBothPasswords(Simulation simulation)
    {
        var users = simulation.Store.Groups[0].Users;
        users.Users.Remove(SystemUser.Operator.User);
        users.SetPassword("root", "changed manually");
        return users;
    }

    static Simulation CreateWithAuth()
    {
        var simulation = new Simulation();
        simulation.Secret("root", "first");
        simulation.Apply(Cluster, Scenario.WithAuth(Scenario.Spec(1)));
        simulation.RunUntilSettled(Cluster);
        return simulation;
    }

    static string? Reason(Simulation simulation) =>
        simulation
            .Cluster(Cluster)
            .Status?.Conditions?.FirstOrDefault(condition => condition.Type == ConditionTypes.AuthReady)
            ?.Reason;
}
