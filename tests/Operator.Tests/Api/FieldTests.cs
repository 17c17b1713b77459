using System.Reflection;
using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Network;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Every field does something: it is seen on an object that is made, or a test that is named here sees what it does. A
/// field that is added fails here until one of both is so.
/// </summary>
public sealed class FieldTests
{
    const string MemberServices = "Each_member_has_a_Service_and_advertises_its_address_which_its_certificate_names";

    /// <summary>What shows in no object by itself, and the test that sees its effect.</summary>
    static readonly Dictionary<string, string> Elsewhere = new(StringComparer.Ordinal)
    {
        ["spec.paused"] = "A_paused_cluster_is_left_alone_whatever_fails",
        ["spec.suspend"] = nameof(SuspendTests.Members_stop_the_leader_last_and_start_again),
        ["spec.bootstrap.restore.backupRef.name"] = "A_StoreBackup_by_name_brings_its_location_id_and_revision",
        ["spec.bootstrap.etcd.switchOver"] = "Nobody_is_served_while_it_follows_and_one_field_has_it_take_etcds_place",
        ["spec.bootstrap.ignoreVolumesOf"] = "Somebody_wants_to_start_empty_beside_the_volumes_and_says_so",
        ["spec.storage.retentionPolicy.whenDeleted"] = "Volumes_are_given_to_the_cluster_when_they_are_to_go_with_it",
        ["spec.storage.retentionPolicy.whenScaled"] = "Its_volume_stays_when_that_is_wanted",
        ["spec.auth.rootSecretRef.name"] = "It_is_turned_on_when_both_passwords_are_at_hand",
        ["spec.auth.rootSecretRef.key"] = "A_Secret_that_is_of_no_use_is_said_and_the_rest_goes_on",
        ["spec.tls.client.issuer.selfSigned.validityHours"] = nameof(Lives_are_those_of_the_spec),
        ["spec.tls.client.issuer.selfSigned.caValidityHours"] = nameof(Lives_are_those_of_the_spec),
        ["spec.tls.peer.issuer.selfSigned.validityHours"] = nameof(Lives_are_those_of_the_spec),
        ["spec.tls.peer.issuer.selfSigned.caValidityHours"] = nameof(Lives_are_those_of_the_spec),
        ["spec.tls.client.issuer.provided.operatorSecretRef.name"] = nameof(The_operator_shows_its_own_Secret),
        ["spec.tls.peer.issuer.provided.operatorSecretRef.name"] = nameof(The_operator_shows_its_own_Secret),
        ["spec.tls.extraSANs"] = "A_new_name_is_signed_for",
        ["spec.tls.rotateCABefore"] = "It_begins_by_age_and_where_it_is_from_before_a_moment",
        ["spec.tls.caOverlapSeconds"] = "Without_confirmation_the_rotation_continues_when_the_overlap_ends",
        ["spec.backup.unencrypted"] = "A_manifest_is_accepted_or_rejected_with_the_field_and_the_remedy",
        ["spec.backup.recoveryPointSeconds"] =
            "The_condition_turns_when_the_last_moment_has_become_too_old_without_anybody_saying_so",
        ["spec.services.allowUnauthenticated"] = nameof(
            ExposureTests.An_unauthenticated_cluster_is_exposed_when_the_spec_allows_it
        ),
        ["spec.disruption.budget"] = "A_budget_that_is_no_longer_wanted_goes",
        ["spec.update.order"] = "By_number_the_oldest_comes_first_and_hands_over_when_it_leads",
        ["spec.update.windows"] = "A_member_is_restarted_while_a_window_is_open",
        ["spec.update.soakSeconds"] = "The_next_member_waits_until_the_last_has_soaked",
        ["spec.update.memberTimeoutSeconds"] = "A_member_that_does_not_come_back_stops_the_update",
        ["spec.update.onFailure"] = "An_update_that_does_not_serve_in_time_is_rolled_back",
        ["spec.healing.mode"] = "Healing_can_be_left_to_a_person",
        ["spec.healing.diskLostAfterSeconds"] = nameof(
            HealingTests.A_lost_disk_is_waited_for_where_somebody_wants_to_look_at_it_first
        ),
        ["spec.healing.nodeLostAfterSeconds"] = "A_silent_node_is_waited_for",
        ["spec.services.members.type"] = MemberServices,
        ["spec.services.members.annotations"] = MemberServices,
        ["spec.services.members.labels"] = MemberServices,
        ["spec.network.clientNamespaces"] = "Clients_of_listed_namespaces_reach_a_plaintext_cluster",
        ["spec.network.policy"] = "A_neighbour_reaches_no_port_of_a_cluster_and_everybody_who_has_to_reaches_his",
        ["spec.network.clients"] = "Clients_come_from_everywhere_where_they_prove_who_they_are_or_somebody_says_so",
    };

    /// <summary>Of the other kinds.</summary>
    static readonly Dictionary<string, string> OfOthers = new(StringComparer.Ordinal)
    {
        ["StoreBackup.clusterRef.name"] = "What_it_waits_for_is_said",
        ["StoreBackup.timeoutSeconds"] = "After_its_time_it_has_failed_and_says_why",
        ["StoreBackupSchedule.clusterRef.name"] = "A_StoreBackupSchedule_makes_StoreBackups_that_go_with_it",
        ["StoreBackupSchedule.schedule"] = "A_time_that_has_come_makes_one_under_a_name_that_the_time_gives",
        ["StoreBackupSchedule.timeZone"] = "A_night_that_daylight_saving_lengthens_or_shortens_has_one_backup",
        ["StoreBackupSchedule.suspend"] = "Nothing_is_made_while_it_is_suspended_nor_for_the_times_in_between",
        ["StoreBackupSchedule.immediate"] = "The_first_is_made_at_once_where_that_is_wanted_and_once",
        ["StoreBackupSchedule.concurrencyPolicy"] =
            "People_are_told_of_each_backup_that_is_made_and_how_it_ended_and_of_each_time_once",
        ["StoreBackupSchedule.startingDeadlineSeconds"] =
            "Of_times_that_were_missed_the_last_is_made_up_for_within_the_deadline",
        ["StoreBackupSchedule.historyLimit.succeeded"] =
            "Those_that_ended_are_deleted_beyond_the_limit_of_their_kind_the_oldest_first",
        ["StoreBackupSchedule.historyLimit.failed"] =
            "Those_that_ended_are_deleted_beyond_the_limit_of_their_kind_the_oldest_first",
        ["StoreBackupSchedule.timeoutSeconds"] = "A_time_that_has_come_makes_one_under_a_name_that_the_time_gives",
        ["StoreRestore.clusterRef.name"] = "What_comes_is_in_status_before_anything_is_touched",
        ["StoreRestore.backupRef.name"] = "Another_state_of_the_same_cluster_can_be_asked_for",
        ["StoreRestore.from"] = "A_restore_from_a_shared_location_without_an_id_is_of_the_clusters_own_backups",
        ["StoreRestore.encryptionKeySecretRef"] =
            "Backups_for_a_public_key_are_restored_with_the_Secret_that_has_the_private_one",
        ["StoreRestore.backupSetID"] = "A_restore_from_a_shared_location_without_an_id_is_of_the_clusters_own_backups",
        ["StoreRestore.time"] = "What_comes_is_in_status_before_anything_is_touched",
        ["StoreRestore.revision"] = "Another_state_of_the_same_cluster_can_be_asked_for",
        ["StoreRestore.member"] = "One_object_forms_the_cluster_anew_from_what_is_left",
        ["StoreRestore.safetyBackup"] = "Confirmed_it_takes_the_safety_backup_and_then_only_is_the_cluster_asked",
        ["StoreRestore.confirm"] = "It_says_what_would_be_lost_and_which_words_confirm_it_and_takes_no_others",
    };

    public static TheoryData<string> Seen =>
        [.. SpecField.Leaves.Select(one => one.Name).Where(name => !Elsewhere.ContainsKey(name))];

    [Theory]
    [MemberData(nameof(Seen))]
    public void A_field_changes_an_object_that_is_made(string name)
    {
        var field = SpecField.All.Single(one => one.Name == name);
        var specs = FieldValues
            .Valid(field.Path[^1], field.Schema)
            .Select(value => field.Set(Around(field), value))
            .ToList();
        if (!IsRequired(field))
            specs.Add(field.Set(specs[0], null));
        var rendered = specs.Select(spec => Render(CrdAdmission.Filled(spec))).Distinct();
        Assert.True(
            rendered.Count() > 1,
            $"{name} changes no object; if it does something else, name the test that sees it in {nameof(Elsewhere)}"
        );
    }

    [Fact]
    public void What_is_seen_elsewhere_is_a_field_and_has_its_test()
    {
        Assert.Empty(Elsewhere.Keys.Except(SpecField.Leaves.Select(field => field.Name)));
        var tests = typeof(FieldTests)
            .Assembly.GetTypes()
            .SelectMany(type => type.GetMethods())
            .Where(method => method.GetCustomAttributes<FactAttribute>().Any())
            .Select(method => method.Name)
            .ToHashSet(StringComparer.Ordinal);
        Assert.Empty(Elsewhere.Values.Concat(OfOthers.Values).Except(tests));
    }

    [Theory]
    [InlineData(typeof(StoreBackup))]
    [InlineData(typeof(StoreBackupSchedule))]
    [InlineData(typeof(StoreRestore))]
    public void Every_field_of_another_kind_has_its_test(Type kind)
    {
        var spec = (JsonObject)
            CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!;
        Assert.Empty(Below(spec, kind.Name).Where(name => !OfOthers.Keys.Any(known => IsWithin(name, known))));

        static bool IsWithin(string name, string known) =>
            name == known || name.StartsWith(known + ".", StringComparison.Ordinal);

        static IEnumerable<string> Below(JsonObject schema, string path) =>
            StructuralSchema
                .Properties(schema)
                .SelectMany(property =>
                    property.Schema["properties"] is null
                        ? [$"{path}.{property.Name}"]
                        : Below(property.Schema, $"{path}.{property.Name}")
                );
    }

    [Fact]
    public void Lives_are_those_of_the_spec()
    {
        var spec = KubernetesJson.Deserialize<StoreClusterSpec>(
            """
            {"tls":{
              "client":{"issuer":{"selfSigned":{"validityHours":2,"caValidityHours":9}}},
              "peer":{"issuer":{"selfSigned":{"validityHours":3,"caValidityHours":10}}}
            }}
            """
        );
        Assert.Equal(
            [2, 9, 3, 10],
            TlsSides
                .All.SelectMany(side => new[] { Lifetime.OfLeaf(spec, side), Lifetime.OfAuthority(spec, side) })
                .Select(life => life.TotalHours)
        );
    }

    [Fact]
    public void The_operator_shows_its_own_Secret() =>
        Assert.Equal(
            "b",
            ProvidedCertificates.OfOperator(
                new ProvidedCertificatesSpec
                {
                    Member = new LocalReference { Name = "a" },
                    Operator = new LocalReference { Name = "b" },
                }
            )
        );

    static bool IsRequired(SpecField field)
    {
        var parent =
            field.Path.Count == 1
                ? CrdAdmission.Spec
                : SpecField.All.Single(one => one.Path.SequenceEqual(field.Path.SkipLast(1))).Schema;
        // Rules, and no schema, say that one of these has to be there.
        return field.Name is "spec.bootstrap.restore.snapshot.url" or "spec.bootstrap.restore.snapshot.path"
            || (parent["required"] as JsonArray)?.Any(name => (string)name! == field.Path[^1]) == true;
    }

    /// <summary>What has to be there for a field to count.</summary>
    static JsonObject Around(SpecField field)
    {
        var spec = new JsonObject();
        // A target is one of its kinds, and azure is not where s3 is.
        if (field.Path[0] == "backup" && field.Path[1] != "target")
            spec["backup"] = JsonNode.Parse("""{"target":{"volume":{"claimName":"backups"}}}""");
        if (field.Name.StartsWith("spec.bootstrap.restore.snapshot.", StringComparison.Ordinal))
            spec["bootstrap"] = JsonNode.Parse(
                field.Path[3] is "from" or "path"
                    ? """{"restore":{"snapshot":{"from":{"volume":{"claimName":"old"}},"path":"etcd.db"}}}"""
                    : """{"restore":{"snapshot":{"url":"https://files.example/old.db"}}}"""
            );
        else if (field.Name.StartsWith("spec.bootstrap.restore.", StringComparison.Ordinal) && field.Path[2] != "from")
            spec["bootstrap"] = JsonNode.Parse("""{"restore":{"from":{"volume":{"claimName":"backups"}}}}""");
        if (field.Name.StartsWith("spec.bootstrap.etcd.", StringComparison.Ordinal))
            spec["bootstrap"] = JsonNode.Parse("""{"etcd":{"endpoints":["http://etcd:2379"]}}""");
        return spec;
    }

    static string Render(JsonObject spec)
    {
        var cluster = new StoreCluster
        {
            Metadata = new()
            {
                Name = "orders",
                NamespaceProperty = "shop",
                Uid = "1",
            },
            Spec = KubernetesJson.Deserialize<StoreClusterSpec>(spec.ToJsonString()),
        };
        return string.Join(
            '\n',
            GoldenTests
                .Objects(cluster)
                .Append(
                    MemberNetwork.Build(
                        new ClusterView
                        {
                            Cluster = cluster,
                            Features = Planner.Features,
                            ObservedAt = World.Now,
                            DefaultImage = World.Image,
                        },
                        new NetworkPolicyPeers("operators", [])
                    )
                )
                .Append(MemberMonitor.Build(cluster))
                .Concat(
                    TlsSides
                        .All.Where(side => cluster.Spec.Issuer(side).CertManager is not null)
                        .Select(side =>
                            ManagedCertificates.Build(
                                cluster,
                                new DesiredCertificate(side, "a", "a", ["a"], Member: null)
                            )
                        )
                )
                .Select(item => KubernetesJson.Serialize(item))
        );
    }
}
