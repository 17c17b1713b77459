using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests each phase of CA rotation, including its preconditions and the Secrets that it writes.</summary>
public sealed class CARotationTests
{
    const TlsSide Side = TlsSide.Peer;

    [Theory]
    [InlineData(199, null, null)]
    [InlineData(200, null, "two thirds of its lifetime have passed")]
    [InlineData(1, "2026-11-23T10:00:00Z", "spec.tls.rotateCABefore is 2026-11-23T10:00:00Z")]
    [InlineData(1, "2026-11-21T10:00:00Z", null)]
    [InlineData(1, "2026-11-24T10:00:00Z", null)]
    [Tier2]
    public void CA_rotation_starts_because_of_the_age_of_the_CA_or_because_of_rotateCABefore(
        int days,
        string? rotateBefore,
        string? reason
    )
    {
        var world = new TlsWorld(3);
        world
            .Put(TlsSide.Client, new CertificateAuthority(TlsWorld.CreateCA(World.Now), null, null))
            .IssueAll(TlsSide.Client, World.Now);
        world
            .Put(Side, new CertificateAuthority(TlsWorld.CreateCA(World.Now.AddDays(-days)), null, null))
            .IssueAll(Side, World.Now);
        world.Base.Spec(spec => spec with { Tls = spec.Tls with { RotateCABefore = rotateBefore } });
        var rotate = world.Plan().Step as Rotate;
        Assert.Equal(reason, rotate?.Rotation.Reason);
        if (reason is null)
            return;
        Assert.Equal(
            (RotationStatus.Announcing, world.CA(Side).Current.KeyId),
            (rotate!.Rotation.Phase, rotate.Rotation.Replaces)
        );
    }

    [Fact]
    public void A_CA_issued_exactly_at_rotateCABefore_is_not_rotated()
    {
        var world = new TlsWorld(3, new TlsSpec { Peer = new PeerTlsSpec(), RotateCABefore = "2026-11-23T10:00:00Z" });
        foreach (var side in TlsSides.All)
            world
                .Put(side, new CertificateAuthority(TlsWorld.CreateCA(World.Now), null, null))
                .IssueAll(side, World.Now);
        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void The_next_CA_is_created_only_once()
    {
        var world = new TlsWorld(3);
        var ca = world.CA(Side);
        world.Rotation(Side, RotationStatus.Announcing, ca.Current.KeyId);
        var create = Assert.IsType<CreateCA>(world.Plan().Step);
        Assert.Equal((Side, "7"), (create.Side, create.Version));
        var next = WorldWithNextCA();
        Assert.IsNotType<CreateCA>(next.Plan().Step);
    }

    [Fact]
    public void A_rotation_status_that_is_older_than_the_CA_Secret_causes_no_change()
    {
        var world = new TlsWorld(3).Rotation(Side, RotationStatus.Announcing, "key-id-of-an-earlier-ca");
        Assert.Null(world.Plan().Step);
        Assert.Equal(TlsReasons.CAAmbiguous, Assert.Single(world.Plan().Blocked).Reason);
    }

    [Fact]
    public void No_certificate_is_issued_by_the_new_CA_until_every_member_trusts_it()
    {
        var world = WorldWithNextCA();
        AcceptNextCA(world, 1, 2);
        Assert.Null(world.Plan().Step);
        var blocked = Assert.Single(world.Plan().Blocked);
        Assert.Equal(TlsReasons.CANotTrustedYet, blocked.Reason);
        Assert.StartsWith("orders-3 ", blocked.Message, StringComparison.Ordinal);
        AcceptNextCA(world, 3);
        Assert.Equal(RotationStatus.Reissuing, Assert.IsType<Rotate>(world.Plan().Step).Rotation.Phase);
    }

    [Fact]
    public void Rotation_does_not_wait_for_a_member_without_a_pod()
    {
        var world = WorldWithNextCA();
        world.Base.Member(3, member => member.HasPod = member.IsResponsive = false);
        AcceptNextCA(world, 1, 2);
        Assert.IsType<Rotate>(world.Plan().Step);
    }

    [Fact]
    public void If_the_CA_key_is_lost_the_next_CA_issues_a_missing_certificate()
    {
        var world = WorldWithNextCA();
        var lost = world.CA(Side);
        void LoseCAKey() =>
            world.Put(Side, lost with { Current = lost.Current with { KeyPem = null } }).Without("orders-2-peer-tls");
        LoseCAKey();
        // The kubelets have not delivered the new trust bundle to the other members yet.
        Assert.Null(world.Plan().Step);
        world.Put(Side, lost).IssueAll(Side, World.Now.AddMinutes(-2));
        LoseCAKey();
        var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
        Assert.Equal(("orders-2-peer-tls", "it is missing"), (issue.Desired.Secret, issue.Cause));
        world.Replace(Controller.Certificates.CertificateSecretBuilder.BuildLeaf(world.View(), issue));
        Assert.Equal(lost.Next!.KeyId, world.Leaf("orders-2-peer-tls").IssuerKeyId);
        // Like all other Secrets, the new Secret already trusts both CAs, so no Secret needs to be updated.
        Assert.Null(world.Plan().Step);
        Assert.Equal(TlsReasons.CANotTrustedYet, Assert.Single(world.Plan().Blocked).Reason);
    }

    [Fact]
    public void Promoting_the_next_CA_removes_the_old_private_key()
    {
        var world = WorldWithNextCA();
        var before = world.CA(Side);
        world.Rotation(Side, RotationStatus.Reissuing, before.Current.KeyId);
        var secret = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal("7", secret.Metadata.ResourceVersion);
        Assert.Equal(["ca.crt", "ca.key", "previous.crt"], secret.Data.Keys.Order());
        var after = CertificateAuthority.Read(secret)!;
        Assert.Equal((before.Next!.KeyId, before.Current.KeyId), (after.Current.KeyId, after.Previous!.KeyId));
    }

    [Fact]
    public void Every_certificate_is_reissued_and_must_be_loaded_before_the_old_CA_is_retired()
    {
        var world = Promoted();
        var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
        Assert.Equal("orders-1-peer-tls", issue.Desired.Secret);
        Assert.Contains("rotated", issue.Cause, StringComparison.Ordinal);
        world.IssueAll(Side, World.Now);
        Assert.Equal(TlsReasons.CertificateNotLoaded, Assert.Single(world.Plan().Blocked).Reason);
        foreach (var member in new[] { 1, 2, 3 })
            world.WithHandshake(
                member,
                Side,
                new Handshake(world.Leaf($"orders-{member}-peer-tls").Serial, AcceptsNext: false)
            );
        Assert.Equal(RotationStatus.Retiring, Assert.IsType<Rotate>(world.Plan().Step).Rotation.Phase);
    }

    [Fact]
    [Tier2]
    public void Retiring_removes_the_old_CA_from_every_Secret()
    {
        var world = Promoted().IssueAll(Side, World.Now);
        var replaced = world.CA(Side).Previous!.KeyId;
        world.Rotation(Side, RotationStatus.Retiring, replaced);
        var secret = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(["ca.crt", "ca.key"], secret.Data.Keys.Order());
        world.Replace(secret);
        foreach (var member in new[] { 1, 2, 3 })
        {
            var updated = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
            Assert.Equal($"orders-{member}-peer-tls", updated.Metadata.Name);
            world.Replace(updated);
        }

        Assert.IsType<FinishRotation>(world.Plan().Step);
    }

    [Theory]
    [InlineData(true, RotationStatus.Announcing)]
    [InlineData(false, RotationStatus.Reissuing)]
    public void A_rotation_that_is_missing_from_status_resumes_from_the_state_of_the_CA_Secret(
        bool announced,
        string phase
    )
    {
        var world = announced ? WorldWithNextCA() : Promoted();
        world.Base.Status(status => status with { Tls = null });
        Assert.Equal(phase, Assert.IsType<Rotate>(world.Plan().Step).Rotation.Phase);
    }

    [Fact]
    public void A_waiting_rotation_does_not_block_other_rules()
    {
        var world = WorldWithNextCA();
        world.Base.Spec(spec => spec with { Replicas = 5 });
        Assert.Equal(RuleId.Scale, world.Plan().Rule);
    }

    [Fact]
    public void A_pod_that_rejects_the_next_CA_is_refreshed_once_per_Secret_version()
    {
        var world = WorldWithNextCA();
        AcceptNextCA(world, 1, 3);
        // Without a handshake, the operator does not know which CAs the pod trusts.
        Assert.Null(world.Plan().Step);
        world.WithHandshake(2, Side, new Handshake("1", AcceptsNext: false));
        var refresh = Assert.IsType<RefreshPod>(world.Plan().Step);
        Assert.Equal("orders-2-0", refresh.Pod);
        var view = world.View();
        view.Pods.Single(pod => pod.Metadata.Name == refresh.Pod).Metadata.Annotations[Annotations.CertificatesHash] =
            refresh.Contents;
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    [Fact]
    public void A_pod_is_refreshed_only_if_it_presents_a_certificate_that_differs_from_its_Secret()
    {
        var world = new TlsWorld(3);
        world.WithHandshake(1, Side, new Handshake(world.Leaf("orders-1-peer-tls").Serial, AcceptsNext: false));
        Assert.Null(world.Plan().Step);
        world.WithHandshake(1, Side, new Handshake("1", AcceptsNext: false));
        Assert.Equal("orders-1-0", Assert.IsType<RefreshPod>(world.Plan().Step).Pod);
    }

    static TlsWorld WorldWithNextCA()
    {
        var world = new TlsWorld(3);
        var ca = world.CA(Side);
        return world
            .Put(Side, ca with { Next = TlsWorld.CreateCA(World.Now) })
            .IssueAll(Side, World.Now)
            .Rotation(Side, RotationStatus.Announcing, ca.Current.KeyId);
    }

    /// <summary>
    /// Returns a cluster in which every Secret trusts both CAs but still has a certificate from the old CA.
    /// </summary>
    static TlsWorld Promoted()
    {
        var world = WorldWithNextCA();
        var (old, next) = (world.CA(Side).Current, world.CA(Side).Next!);
        var promoted = new CertificateAuthority(next, Next: null, old with { KeyPem = null });
        foreach (var member in new[] { 1, 2, 3 })
        {
            var (name, leaf) = ($"orders-{member}-peer-tls", world.Leaf($"orders-{member}-peer-tls"));
            world.Replace(
                CertificateSecret.ForLeaf(
                    world.Base.Cluster(),
                    name,
                    leaf.Pem,
                    leaf.KeyPem!,
                    promoted.Bundle,
                    World.Now
                )
            );
        }

        return world.Put(Side, promoted).Rotation(Side, RotationStatus.Reissuing, old.KeyId);
    }

    static void AcceptNextCA(TlsWorld world, params int[] members)
    {
        foreach (var member in members)
            world.WithHandshake(member, Side, new Handshake("1", AcceptsNext: true));
    }
}
