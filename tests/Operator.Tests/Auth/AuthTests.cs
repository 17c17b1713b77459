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
    public void Without_a_wish_for_it_authentication_is_nobodys_concern() =>
        Assert.Equal(RuleId.Steady, new World().Formed(3).Plan().Rule);

    [Fact]
    public void The_first_thing_is_a_note_in_status() =>
        Acts<TakeAuth>(Asking(), new AuthObservation { Enabled = false, Root = Secret });

    [Fact]
    public void The_operator_has_a_password_before_anybody_is_asked_for_one() =>
        Acts<CreateLogin>(Asking(taken: true), new AuthObservation { Enabled = false, Root = Secret });

    [Fact]
    public void It_is_turned_on_when_both_passwords_are_at_hand() =>
        Acts<EnableAuth>(
            Asking(taken: true),
            new AuthObservation
            {
                Enabled = false,
                Root = Secret,
                LoginSecretUid = "1",
            }
        );

    [Fact]
    public void A_user_that_the_operator_has_lost_is_restored_by_root() =>
        Acts<RestoreLogin>(Asking(taken: true), On() with { LoggedInAs = LoginUser.Root });

    /// <summary>kubectl delete secrets --all.</summary>
    [Fact]
    public void Its_own_lost_Secret_comes_before_roots_while_it_is_logged_in()
    {
        foreach (var root in new[] { Secret, new RootSecret(null, AuthReasons.RootSecretMissing) })
        {
            var lost = On() with { Root = root, RootHasPassword = false, LoginSecretUid = null };
            Assert.Equal(SystemUser.Operator, Acts<CreateLogin>(Asking(taken: true), lost).Login);
            var made = lost with { LoginSecretUid = "2", IsLoginSecretNew = true };
            Acts<RenewLogin>(Asking(taken: true), made);
        }
    }

    [Fact]
    public void A_password_that_root_is_refused_with_is_set() =>
        Acts<SetRootPassword>(Asking(taken: true), On() with { RootHasPassword = false });

    [Fact]
    public void A_password_that_root_has_is_noted() =>
        Assert.Equal(
            "root/password@7",
            Acts<LatchRootPassword>(Asking(taken: true), On() with { RootHasPassword = true }).Version
        );

    [Fact]
    public void A_password_that_was_noted_is_left_alone() =>
        Assert.Equal(RuleId.Steady, PlanOf(Asking(taken: true, "root/password@7"), On()).Rule);

    [Fact]
    public void While_nobody_can_be_asked_nothing_is_changed() =>
        Assert.Null(PlanOf(Asking(taken: true), new AuthObservation { Root = Secret, LoginSecretUid = "1" }).Step);

    [Fact]
    public void It_is_turned_off_by_whoever_turned_it_on() =>
        Acts<DisableAuth>(Indifferent(), On() with { Root = null });

    [Fact]
    public void The_operators_user_goes_before_the_note_does()
    {
        Acts<DeleteLogin>(Indifferent(), new AuthObservation { Enabled = false, LoginSecretUid = "1" });
        Acts<ReleaseAuth>(Indifferent(), new AuthObservation { Enabled = false });
    }

    [Fact]
    public void An_own_Secret_that_cannot_be_read_is_not_taken_for_one_that_is_gone()
    {
        foreach (var world in new[] { Asking(taken: true), Indifferent() })
        {
            var plan = PlanOf(
                world,
                new AuthObservation
                {
                    Enabled = false,
                    Root = Secret,
                    LoginSecretUnread = "500",
                }
            );
            Assert.Null(plan.Step);
            Assert.Equal(AuthReasons.LoginSecretUnreadable, Assert.Single(plan.Blocked).Reason);
        }
    }

    [Fact]
    public void Locked_out_it_says_how_to_let_it_in_again()
    {
        var blocked = Assert.Single(
            PlanOf(Asking(taken: true), On() with { LoggedInAs = LoginUser.None, Refused = true }).Blocked
        );
        Assert.Equal(AuthReasons.LockedOut, blocked.Reason);
        Assert.Contains(
            "put root's present password under the key password of Secret root",
            blocked.Message,
            StringComparison.Ordinal
        );
        // Somebody wants no passwords any more, and the field is the one that a file has.
        blocked = Assert.Single(
            PlanOf(Indifferent(), On() with { LoggedInAs = LoginUser.None, Refused = true, Root = null }).Blocked
        );
        Assert.Contains("in spec.auth.rootSecretRef", blocked.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RootSecretMissing", "kubectl create secret generic root -n shop --from-literal=password=", null, null)]
    [InlineData("RootSecretKeyMissing", "has no key password", "other", "x")]
    [InlineData("RootPasswordUnusable", "is empty", "password", "")]
    [InlineData("RootPasswordUnusable", "line break", "password", "x\n")]
    public void A_Secret_that_is_of_no_use_is_said_and_the_rest_goes_on(
        string reason,
        string words,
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
        Unusable(verdict, reason, words);
    }

    [Fact]
    public void A_Secret_that_may_not_be_read_is_said_with_what_to_do() =>
        Unusable(
            RootSecret.Unreadable(new SecretKeyReference { Name = "root" }, "shop", "403 Forbidden"),
            "RootSecretUnreadable",
            "rbac.secretNamespaces"
        );

    [Fact]
    public void A_member_that_refuses_the_operator_is_neither_lost_nor_spared()
    {
        var world = new World()
            .Formed(3)
            .Member(2, member =>
            {
                member.Answers = false;
                member.LosesItsNode(9999);
            });
        var view = world.View() with
        {
            Refusals = new Dictionary<MemberName, string> { [new MemberName("orders", 2)] = "invalid auth token" },
        };
        Assert.Null(Planner.Diagnose(view).Find("orders-2")!.Loss);
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    static void Unusable(RootSecret verdict, string reason, string words)
    {
        var world = Asking(taken: true).Spec(spec => spec with { Replicas = 5 });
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
        Assert.Contains(words, condition.Message, StringComparison.Ordinal);
        var rested = Planner.Diagnose(Asking(taken: true).View().With(view.Auth));
        var ready = StatusReport
            .Build(rested, Planner.Decide(rested), error: null)
            .Conditions!.Single(condition => condition.Type == ConditionTypes.Ready);
        Assert.Equal(("False", reason), (ready.Status, ready.Reason));
    }

    /// <summary>O16.</summary>
    [Fact]
    public void Backup_agents_get_a_login_of_their_own_that_can_back_up_and_nothing_else()
    {
        var (world, uid) = (BackedUp(), "2");
        Assert.Equal(SystemUser.Agents, Acts<CreateLogin>(world, On()).Login);
        var secret = new AgentAccess { SecretUid = uid };
        // Nobody said yet what members know.
        Assert.Null(PlanOf(world, On() with { Agents = secret }).Step);
        Acts<GiveAgentsRole>(world, On() with { Agents = secret with { Given = false } });
        var latched = Acts<LatchAgents>(world, On() with { Agents = secret with { Given = true } });
        Assert.Equal($"{SystemUser.BackupRole}@{uid}", latched.Access);
    }

    /// <summary>Of three members.</summary>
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
    public void Whether_authentication_is_on_is_for_most_members_to_say(bool? wanted, string? latched, string said)
    {
        var words = said.Split(' ')
            .Select((word, index) => (Member: new MemberName("orders", index + 1), Word: word))
            .Where(answer => answer.Word != "-")
            .ToDictionary(answer => answer.Member, answer => answer.Word == "on");
        Assert.Equal(wanted, AuthObservation.Of(Asking(taken: true, latched).View(), words).Enabled);
    }

    [Fact]
    public void The_login_of_backup_agents_goes_with_them()
    {
        var agents = new AgentAccess { SecretUid = "2" };
        Assert.Equal(
            SystemUser.Agents,
            Acts<DeleteLogin>(Asking(taken: true, "root/password@7"), On() with { Agents = agents }).Login
        );
        Assert.Equal(
            SystemUser.Agents,
            Acts<DeleteLogin>(Indifferent(), On() with { Enabled = false, Agents = agents }).Login
        );
    }

    [Fact]
    public void A_Secret_of_the_agents_login_that_somebody_else_made_is_said_and_not_used()
    {
        var plan = PlanOf(BackedUp(), On() with { Agents = new AgentAccess { SecretUnread = "it exists" } });
        Assert.Null(plan.Step);
        Assert.Equal(AuthReasons.AgentLoginUnreadable, Assert.Single(plan.Blocked).Reason);
        var withoutAgents = Asking(taken: true, "root/password@7");
        Assert.Empty(
            PlanOf(withoutAgents, On() with { Agents = new AgentAccess { SecretUnread = "it exists" } }).Blocked
        );
    }

    static World BackedUp() => Asking(taken: true, "root/password@7").Spec(spec => Scenario.BackedUp(spec, "backups"));

    static AuthObservation On() =>
        new()
        {
            Enabled = true,
            LoggedInAs = LoginUser.Operator,
            LoginSecretUid = "1",
            Root = Secret,
        };

    static World Asking(bool taken = false, string? latched = null) =>
        new World()
            .Formed(3)
            .Spec(spec => spec with { Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } } })
            .Status(status => status with { Auth = taken ? new AuthStatus { RootSecretVersion = latched } : null });

    static World Indifferent() => new World().Formed(3).Status(status => status with { Auth = new AuthStatus() });

    static Plan PlanOf(World world, AuthObservation auth) => Planner.Decide(Planner.Diagnose(world.View().With(auth)));

    static TStep Acts<TStep>(World world, AuthObservation auth)
        where TStep : Step => Assert.IsType<TStep>(PlanOf(world, auth).Step);
}
