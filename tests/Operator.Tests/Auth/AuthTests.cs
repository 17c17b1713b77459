using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

public sealed class AuthTests
{
    static readonly RootSecret Secret = new("root/password@7");

    [Fact]
    public void Authentication_is_not_managed_unless_the_spec_enables_it() =>
        Assert.Equal(RuleId.Steady, new World().Bootstrapped(3).Plan().Rule);

    [Fact]
    public void The_operator_first_records_in_status_that_it_manages_authentication() =>
        AssertStep<ManageAuth>(WithAuth(), new AuthObservation { Enabled = false, Root = Secret });

    [Fact]
    public void The_operator_creates_its_credentials_before_it_enables_authentication() =>
        AssertStep<CreateLogin>(WithAuth(isManaged: true), new AuthObservation { Enabled = false, Root = Secret });

    [Fact]
    public void Authentication_is_enabled_once_both_passwords_are_available() =>
        AssertStep<EnableAuth>(
            WithAuth(isManaged: true),
            new AuthObservation
            {
                Enabled = false,
                Root = Secret,
                LoginSecretUid = "1",
            }
        );

    [Fact]
    public void The_operator_authenticates_as_root_to_restore_its_deleted_user() =>
        AssertStep<RestoreLogin>(WithAuth(isManaged: true), AuthEnabled() with { AuthenticatedAs = LoginUser.Root });

    /// <summary>Simulates <c>kubectl delete secrets --all</c>.</summary>
    [Fact]
    public void An_authenticated_operator_recreates_its_own_Secret_before_it_handles_the_root_Secret()
    {
        foreach (var root in new[] { Secret, new RootSecret(null, AuthReasons.RootSecretMissing) })
        {
            var lost = AuthEnabled() with { Root = root, RootHasPassword = false, LoginSecretUid = null };
            Assert.Equal(SystemUser.Operator, AssertStep<CreateLogin>(WithAuth(isManaged: true), lost).Login);
            var recreated = lost with { LoginSecretUid = "2", IsLoginSecretNew = true };
            AssertStep<RenewLogin>(WithAuth(isManaged: true), recreated);
        }
    }

    [Fact]
    public void The_root_password_is_set_if_the_store_rejects_the_one_in_the_Secret() =>
        AssertStep<SetRootPassword>(WithAuth(isManaged: true), AuthEnabled() with { RootHasPassword = false });

    [Fact]
    public void The_Secret_version_is_recorded_once_the_store_accepts_the_root_password() =>
        Assert.Equal(
            "root/password@7",
            AssertStep<RecordRootPassword>(
                WithAuth(isManaged: true),
                AuthEnabled() with
                {
                    RootHasPassword = true,
                }
            ).Version
        );

    [Fact]
    public void A_recorded_root_password_is_not_set_again() =>
        Assert.Equal(RuleId.Steady, PlanOf(WithAuth(isManaged: true, "root/password@7"), AuthEnabled()).Rule);

    [Fact]
    public void Nothing_changes_while_the_authentication_state_is_unknown() =>
        Assert.Null(
            PlanOf(WithAuth(isManaged: true), new AuthObservation { Root = Secret, LoginSecretUid = "1" }).Step
        );

    [Fact]
    public void The_operator_disables_the_authentication_that_it_enabled() =>
        AssertStep<DisableAuth>(WithAuthRemoved(), AuthEnabled() with { Root = null });

    [Fact]
    public void The_operator_deletes_its_credentials_before_it_stops_managing_authentication()
    {
        AssertStep<DeleteLogin>(WithAuthRemoved(), new AuthObservation { Enabled = false, LoginSecretUid = "1" });
        AssertStep<ReleaseAuth>(WithAuthRemoved(), new AuthObservation { Enabled = false });
    }

    [Fact]
    public void An_unreadable_operator_Secret_is_not_treated_as_deleted()
    {
        foreach (var world in new[] { WithAuth(isManaged: true), WithAuthRemoved() })
        {
            var plan = PlanOf(
                world,
                new AuthObservation
                {
                    Enabled = false,
                    Root = Secret,
                    LoginSecretError = "500",
                }
            );
            Assert.Null(plan.Step);
            Assert.Equal(AuthReasons.OperatorSecretUnreadable, Assert.Single(plan.Blocked).Reason);
        }
    }

    [Fact]
    public void A_locked_out_operator_reports_how_to_restore_its_access()
    {
        var blocked = Assert.Single(
            PlanOf(
                WithAuth(isManaged: true),
                AuthEnabled() with
                {
                    AuthenticatedAs = LoginUser.None,
                    Rejected = true,
                }
            ).Blocked
        );
        Assert.Equal(AuthReasons.LockedOut, blocked.Reason);
        Assert.Contains("key password of Secret root", blocked.Message, StringComparison.Ordinal);
        // spec.auth has been removed, so the message must show how to add the field again, spelled as in a manifest.
        blocked = Assert.Single(
            PlanOf(
                WithAuthRemoved(),
                AuthEnabled() with
                {
                    AuthenticatedAs = LoginUser.None,
                    Rejected = true,
                    Root = null,
                }
            ).Blocked
        );
        Assert.Contains("spec.auth.rootSecretRef", blocked.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RootSecretMissing", "kubectl create secret generic root -n shop --from-literal=password=", null, null)]
    [InlineData("RootSecretKeyMissing", "has no key password", "other", "x")]
    [InlineData("RootPasswordUnusable", "is empty", "password", "")]
    [InlineData("RootPasswordUnusable", "line break", "password", "x\n")]
    public void An_unusable_root_Secret_is_reported_and_does_not_block_other_operations(
        string reason,
        string expected,
        string? key,
        string? text
    )
    {
        var secret = key is null
            ? null
            : new V1Secret
            {
                Metadata = new V1ObjectMeta { ResourceVersion = "1" },
                Data = new Dictionary<string, byte[]> { [key] = System.Text.Encoding.UTF8.GetBytes(text!) },
            };
        var (verdict, password) = RootSecret.Read(new SecretKeyReference { Name = "root" }, "shop", secret);
        Assert.Null(password);
        AssertUnusable(verdict, reason, expected);
    }

    [Fact]
    public void A_forbidden_root_Secret_is_reported_with_the_chart_value_that_grants_access() =>
        AssertUnusable(
            RootSecret.Unreadable(new SecretKeyReference { Name = "root" }, "shop", "403 Forbidden"),
            "RootSecretUnreadable",
            "rbac.secretNamespaces"
        );

    [Fact]
    public void A_member_that_denies_the_operator_access_is_neither_considered_lost_nor_removed()
    {
        var world = new World()
            .Bootstrapped(3)
            .Member(2, member =>
            {
                member.IsResponsive = false;
                member.LoseNode(9999);
            });
        var view = world.View() with
        {
            Rejections = new Dictionary<MemberName, string> { [new MemberName("orders", 2)] = "invalid auth token" },
        };
        Assert.Null(Planner.Diagnose(view).Find("orders-2")!.Loss);
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    static void AssertUnusable(RootSecret verdict, string reason, string expected)
    {
        var world = WithAuth(isManaged: true).Spec(spec => spec with { Replicas = 5 });
        var view = world
            .View()
            .With(
                new AuthObservation
                {
                    Enabled = false,
                    Root = verdict,
                    LoginSecretUid = "1",
                }
            );
        var diagnosis = Planner.Diagnose(view);
        var plan = Planner.Decide(diagnosis);
        Assert.IsType<Step.StartOperation>(plan.Step);
        Assert.Equal(reason, Assert.Single(plan.Blocked).Reason.ToString());
        var condition = StatusReport
            .Build(diagnosis, plan, error: null)
            .Conditions!.Single(condition => condition.Type == ConditionTypes.AuthReady);
        Assert.Equal(("False", reason), (condition.Status, condition.Reason));
        Assert.Contains(expected, condition.Message, StringComparison.Ordinal);
        var idle = Planner.Diagnose(WithAuth(isManaged: true).View().With(view.Auth));
        var ready = StatusReport
            .Build(idle, Planner.Decide(idle), error: null)
            .Conditions!.Single(condition => condition.Type == ConditionTypes.Ready);
        Assert.Equal(("False", reason), (ready.Status, ready.Reason));
    }

    /// <summary>A dedicated user limits the damage that a compromised backup agent can cause.</summary>
    [Fact]
    public void Backup_agents_get_a_dedicated_user_that_has_only_the_backup_role()
    {
        var (world, uid) = (BackedUp(), "2");
        Assert.Equal(SystemUser.Agents, AssertStep<CreateLogin>(world, AuthEnabled()).Login);
        var secret = new AgentAccess { SecretUid = uid };
        // The members have not yet reported whether the role is granted.
        Assert.Null(PlanOf(world, AuthEnabled() with { Agents = secret }).Step);
        AssertStep<GrantAgentRole>(world, AuthEnabled() with { Agents = secret with { IsGranted = false } });
        var recorded = AssertStep<RecordAgentAccess>(
            world,
            AuthEnabled() with
            {
                Agents = secret with { IsGranted = true },
            }
        );
        Assert.Equal($"{SystemUser.BackupRole}@{uid}", recorded.Access);
    }

    /// <summary>
    /// Each case lists the authentication state that each of the three members reports. A dash means that the member
    /// did not respond.
    /// </summary>
    [Theory]
    [InlineData(false, null, "off off off")]
    [InlineData(false, null, "off off -")]
    [InlineData(null, null, "off - -")]
    [InlineData(null, null, "on - -")]
    [InlineData(null, "root/password@7", "off - -")]
    [InlineData(null, "root/password@7", "on off -")]
    [InlineData(true, "root/password@7", "on - -")]
    [InlineData(true, "root/password@7", "off on on")]
    [InlineData(false, "root/password@7", "off off on")]
    public void A_majority_of_members_determines_whether_authentication_is_enabled(
        bool? wanted,
        string? recorded,
        string reported
    )
    {
        var reports = reported
            .Split(' ')
            .Select((word, index) => (Member: new MemberName("orders", index + 1), Word: word))
            .Where(response => response.Word != "-")
            .ToDictionary(response => response.Member, response => response.Word == "on");
        Assert.Equal(wanted, AuthObservation.FromReports(WithAuth(isManaged: true, recorded).View(), reports).Enabled);
    }

    [Fact]
    public void The_credentials_of_the_backup_agents_are_deleted_when_no_longer_needed()
    {
        var agents = new AgentAccess { SecretUid = "2" };
        Assert.Equal(
            SystemUser.Agents,
            AssertStep<DeleteLogin>(
                WithAuth(isManaged: true, "root/password@7"),
                AuthEnabled() with
                {
                    Agents = agents,
                }
            ).Login
        );
        Assert.Equal(
            SystemUser.Agents,
            AssertStep<DeleteLogin>(WithAuthRemoved(), AuthEnabled() with { Enabled = false, Agents = agents }).Login
        );
    }

    [Fact]
    public void An_agent_Secret_that_the_operator_does_not_own_is_reported_and_not_used()
    {
        var plan = PlanOf(BackedUp(), AuthEnabled() with { Agents = new AgentAccess { SecretError = "it exists" } });
        Assert.Null(plan.Step);
        Assert.Equal(AuthReasons.AgentSecretUnreadable, Assert.Single(plan.Blocked).Reason);
        var withoutAgents = WithAuth(isManaged: true, "root/password@7");
        Assert.Empty(
            PlanOf(withoutAgents, AuthEnabled() with { Agents = new AgentAccess { SecretError = "it exists" } }).Blocked
        );
    }

    static World BackedUp() =>
        WithAuth(isManaged: true, "root/password@7").Spec(spec => Scenario.BackedUp(spec, "backups"));

    static AuthObservation AuthEnabled() =>
        new()
        {
            Enabled = true,
            AuthenticatedAs = LoginUser.Operator,
            LoginSecretUid = "1",
            Root = Secret,
        };

    static World WithAuth(bool isManaged = false, string? recorded = null) =>
        new World()
            .Bootstrapped(3)
            .Spec(spec => spec with { Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } } })
            .Status(status =>
                status with
                {
                    Auth = isManaged ? new AuthStatus { RootSecretVersion = recorded } : null,
                }
            );

    static World WithAuthRemoved() =>
        new World().Bootstrapped(3).Status(status => status with { Auth = new AuthStatus() });

    static Plan PlanOf(World world, AuthObservation auth) => Planner.Decide(Planner.Diagnose(world.View().With(auth)));

    static TStep AssertStep<TStep>(World world, AuthObservation auth)
        where TStep : Step => Assert.IsType<TStep>(PlanOf(world, auth).Step);
}
