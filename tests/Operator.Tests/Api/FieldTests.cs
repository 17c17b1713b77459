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
/// Verifies that every spec field has an effect. Each field must either change a generated object or be listed here
/// with the test that covers it. These tests fail if a new field meets neither requirement.
/// </summary>
public sealed class FieldTests
{
    const string MemberServices = "Each_member_has_a_Service_and_advertises_its_external_address";
    const string TenantSettings = nameof(
        TenantClusterTests.Settings_follow_the_spec_and_manual_settings_are_left_alone
    );
    const string TenantNamespaces = nameof(TenantPolicyTests.The_NetworkPolicy_admits_the_allowed_namespaces);
    const string TenantSetup = nameof(TenantTests.A_tenant_gets_its_endpoint_and_credentials_and_then_causes_no_writes);
    const string TenantMaximums = nameof(TenantPolicyTests.A_request_must_not_exceed_the_maximum);

    /// <summary>
    /// The fields that do not change a generated object on their own, each mapped to the test that covers its effect.
    /// An entry also covers the fields below it.
    /// </summary>
    static readonly Dictionary<string, string> CoveredByOtherTests = new(StringComparer.Ordinal)
    {
        ["spec.paused"] = "A_paused_cluster_is_not_modified_even_if_a_member_fails",
        ["spec.replication.promotion"] = nameof(PromotionTests.Only_the_Failover_mode_promotes_without_the_primary),
        ["spec.replication.resume"] = nameof(SiteWaitTests.Only_the_ID_of_the_current_wait_resumes_a_primary),
        ["spec.replication.rejoin"] = nameof(
            StandbyTests.Data_is_discarded_only_after_divergence_and_at_the_confirmed_revision
        ),
        ["spec.shadow.switchOver"] = nameof(ShadowTests.A_switchover_waits_for_etcd_and_is_requested_once),
        ["spec.shadow.rejoin"] = nameof(ShadowTests.Data_is_discarded_only_in_the_confirmed_timeline_and_revision),
        ["spec.suspend"] = nameof(SuspendTests.Suspending_a_cluster_stops_a_follower_before_the_leader),
        ["spec.bootstrap.restore.backupRef.name"] =
            "A_referenced_StoreBackup_provides_the_location_backup_set_ID_and_revision",
        ["spec.bootstrap.existingBackups"] = "A_rebuilt_cluster_waits_for_a_decision_about_the_earlier_backups",
        ["spec.bootstrap.ignoreVolumesOf"] = "IgnoreVolumesOf_starts_an_empty_cluster_and_retains_the_old_volumes",
        ["spec.storage.retentionPolicy.whenDeleted"] =
            "The_StoreCluster_owns_its_PVCs_if_the_retention_policy_is_Delete",
        ["spec.storage.retentionPolicy.whenScaled"] =
            "The_PVC_of_a_removed_member_is_kept_if_the_retention_policy_is_Retain",
        ["spec.storage.releasedVolumes"] = "Only_the_released_volumes_are_deleted_whatever_the_retention_policy",
        ["spec.auth.rootSecretRef.name"] = "Authentication_is_enabled_once_both_passwords_are_available",
        ["spec.auth.rootSecretRef.key"] = "An_unusable_root_Secret_is_reported_and_does_not_block_other_operations",
        ["spec.tls.client.issuer.selfSigned.validityHours"] = nameof(Certificate_lifetimes_follow_the_spec),
        ["spec.tls.client.issuer.selfSigned.caValidityHours"] = nameof(Certificate_lifetimes_follow_the_spec),
        ["spec.tls.peer.issuer.selfSigned.validityHours"] = nameof(Certificate_lifetimes_follow_the_spec),
        ["spec.tls.peer.issuer.selfSigned.caValidityHours"] = nameof(Certificate_lifetimes_follow_the_spec),
        ["spec.tls.client.issuer.provided.operatorSecretRef.name"] = nameof(
            The_operator_presents_the_certificate_from_its_own_Secret
        ),
        ["spec.tls.peer.issuer.provided.operatorSecretRef.name"] = nameof(
            The_operator_presents_the_certificate_from_its_own_Secret
        ),
        ["spec.tls.extraSANs"] = "Adding_a_SAN_reissues_the_certificate",
        ["spec.tls.rotateCABefore"] = "CA_rotation_starts_because_of_the_age_of_the_CA_or_because_of_rotateCABefore",
        ["spec.tls.caOverlapSeconds"] = "Without_confirmation_the_rotation_continues_when_the_overlap_ends",
        ["spec.backup.unencrypted"] = "A_manifest_is_accepted_or_rejected_with_the_field_and_the_remedy",
        ["spec.backup.recoveryPointSeconds"] =
            "The_condition_becomes_False_when_the_recovery_point_is_older_than_the_objective",
        ["spec.services.allowUnauthenticated"] = nameof(
            ExposureTests.An_unauthenticated_cluster_is_exposed_when_the_spec_allows_it
        ),
        ["spec.tenants.allowedNamespaces.names"] = TenantNamespaces,
        ["spec.tenants.allowedNamespaces.selector.matchLabels"] = TenantNamespaces,
        ["spec.tenants.allowedNamespaces.selector.matchExpressions"] = nameof(
            TenantPolicyTests.A_selector_works_as_in_Kubernetes
        ),
        ["spec.tenants.moveNamespaces"] = nameof(MovePlannerTests.A_move_does_not_start_and_reports_its_obstacle),
        ["spec.tenants.maxPerNamespace"] = nameof(
            TenantAbuseTests.Retained_tenants_count_toward_the_maximum_of_a_namespace
        ),
        ["spec.tenants.defaultQuota"] = TenantSettings,
        ["spec.tenants.maxQuota"] = TenantMaximums,
        ["spec.tenants.defaultLimits.leases"] = TenantSettings,
        ["spec.tenants.defaultLimits.watches"] = TenantSettings,
        ["spec.tenants.defaultLimits.connections"] = TenantSettings,
        ["spec.tenants.defaultLimits.writeBytesPerSecond"] = TenantSettings,
        ["spec.tenants.maxLimits.leases"] = TenantMaximums,
        ["spec.tenants.maxLimits.watches"] = TenantMaximums,
        ["spec.tenants.maxLimits.connections"] = TenantMaximums,
        ["spec.tenants.maxLimits.writeBytesPerSecond"] = TenantMaximums,
        ["spec.tenants.roleTenants"] = TenantSettings,
        ["spec.tenants.dataStoreSecret"] = nameof(
            TenantClusterTests.The_DataStore_Secret_has_what_Kamaji_needs_and_is_removed_on_request
        ),
        ["spec.disruption.budget"] = "A_PodDisruptionBudget_is_deleted_when_the_spec_disables_it",
        ["spec.update.featureLevel"] = nameof(FinalizationTests.An_upgrade_can_be_rolled_back_until_it_is_finalized),
        ["spec.update.autoFinalizeAfterSeconds"] = nameof(
            FinalizationTests.The_delay_outlasts_restarts_of_the_operator_and_of_a_member
        ),
        ["spec.update.skipImageCheck"] = nameof(
            ImageCheckTests.A_rejected_check_pod_is_reported_and_the_check_can_be_skipped
        ),
        ["spec.update.order"] = "ByNumber_restarts_the_oldest_member_first_and_transfers_leadership_if_needed",
        ["spec.update.windows"] = "A_member_is_restarted_only_while_an_update_window_is_open",
        ["spec.update.minReadySeconds"] =
            "The_next_member_waits_until_the_previous_one_has_been_ready_for_minReadySeconds",
        ["spec.update.memberTimeoutSeconds"] = "A_member_that_does_not_become_ready_stops_the_update",
        ["spec.update.onFailure"] = "An_update_that_does_not_become_ready_in_time_is_rolled_back",
        ["spec.healing.mode"] = "Manual_healing_mode_does_not_replace_a_lost_member",
        ["spec.healing.diskLostAfterSeconds"] = nameof(
            HealingTests.A_member_with_a_lost_disk_is_not_replaced_until_the_configured_delay_has_passed
        ),
        ["spec.healing.nodeLostAfterSeconds"] =
            "A_member_on_an_unreachable_node_is_not_replaced_during_the_failover_delay",
        ["spec.services.members.type"] = MemberServices,
        ["spec.services.members.annotations"] = MemberServices,
        ["spec.services.members.labels"] = MemberServices,
        ["spec.network.clientNamespaces"] = "Clients_of_listed_namespaces_reach_a_plaintext_cluster",
        ["spec.network.policy"] = "The_NetworkPolicy_opens_each_port_only_to_the_peers_that_need_it",
        ["spec.network.clients"] =
            "The_client_port_is_open_to_all_sources_only_with_authentication_or_an_explicit_opt_in",
    };

    /// <summary>The fields of the other resource kinds, each mapped to the test that covers it.</summary>
    static readonly Dictionary<string, string> OtherKindFields = new(StringComparer.Ordinal)
    {
        ["StoreBackup.clusterRef.name"] = "A_pending_backup_reports_what_it_is_waiting_for",
        ["StoreBackup.verify"] = "A_backup_that_requests_a_verification_gets_its_result",
        ["StoreBackup.timeoutSeconds"] = "A_backup_fails_after_its_timeout_and_reports_the_cause",
        ["StoreBackupSchedule.clusterRef.name"] = "A_StoreBackupSchedule_creates_StoreBackups_that_are_deleted_with_it",
        ["StoreBackupSchedule.schedule"] = "A_due_run_creates_a_StoreBackup_named_after_the_scheduled_time",
        ["StoreBackupSchedule.timeZone"] = "A_night_with_a_daylight_saving_time_change_has_exactly_one_backup",
        ["StoreBackupSchedule.suspend"] = "A_suspended_schedule_creates_no_backups_and_does_not_catch_up_when_resumed",
        ["StoreBackupSchedule.immediate"] = "An_immediate_schedule_creates_its_first_backup_right_away_and_only_once",
        ["StoreBackupSchedule.concurrencyPolicy"] = "Each_created_finished_or_skipped_backup_emits_exactly_one_event",
        ["StoreBackupSchedule.startingDeadlineSeconds"] =
            "Only_the_latest_missed_run_is_started_and_only_within_the_deadline",
        ["StoreBackupSchedule.historyLimit.succeeded"] =
            "Finished_backups_beyond_the_history_limit_of_their_phase_are_deleted_oldest_first",
        ["StoreBackupSchedule.historyLimit.failed"] =
            "Finished_backups_beyond_the_history_limit_of_their_phase_are_deleted_oldest_first",
        ["StoreBackupSchedule.timeoutSeconds"] = "A_due_run_creates_a_StoreBackup_named_after_the_scheduled_time",
        ["StoreRestore.clusterRef.name"] = "The_restore_is_recorded_in_status_before_anything_is_changed",
        ["StoreRestore.tenantRef.name"] = "A_tenant_restore_is_planned_once_and_waits_for_its_confirmation",
        ["StoreRestore.backupRef.name"] = "A_time_or_revision_overrides_the_revision_of_the_StoreBackup",
        ["StoreRestore.from"] =
            "A_restore_from_a_shared_target_without_a_backup_set_ID_uses_the_backups_of_the_cluster",
        ["StoreRestore.encryptionKeySecretRef"] =
            "Backups_encrypted_with_a_public_key_are_restored_with_the_private_key_Secret",
        ["StoreRestore.backupSetID"] =
            "A_restore_from_a_shared_target_without_a_backup_set_ID_uses_the_backups_of_the_cluster",
        ["StoreRestore.time"] = "The_restore_is_recorded_in_status_before_anything_is_changed",
        ["StoreRestore.revision"] = "A_time_or_revision_overrides_the_revision_of_the_StoreBackup",
        ["StoreRestore.member"] = "A_single_StoreRestore_rebuilds_the_cluster_from_the_surviving_member",
        ["StoreRestore.safetyBackup"] = "A_confirmed_restore_takes_the_safety_backup_before_it_changes_the_cluster",
        ["StoreRestore.skipSourceCheck"] = "The_check_of_the_backups_can_be_skipped",
        ["StoreRestore.confirm"] = "A_restore_describes_the_data_loss_and_accepts_only_the_exact_confirmation",
        ["StoreTenant.clusterRef"] = TenantSetup,
        ["StoreTenant.quota"] = TenantSetup,
        ["StoreTenant.limits"] = TenantSetup,
        ["StoreTenant.suspend"] = nameof(TenantSuspensionTests.The_field_suspends_and_resumes_the_tenant),
        ["StoreTenant.secret"] = nameof(TenantCertificateTests.The_Secrets_have_exactly_the_entries_of_their_format),
        ["StoreTenant.deletionPolicy"] = nameof(
            TenantTests.The_Delete_policy_keeps_the_resource_until_the_data_is_gone
        ),
    };

    public static TheoryData<string> RenderedFields =>
        [
            .. SpecField
                .Leaves.Select(one => one.Name)
                .Where(name => !CoveredByOtherTests.Keys.Any(known => IsWithin(name, known))),
        ];

    [Theory]
    [MemberData(nameof(RenderedFields))]
    public void A_field_changes_a_generated_object(string name)
    {
        var field = SpecField.All.Single(one => one.Name == name);
        var specs = FieldValues
            .Valid(field.Path[^1], field.Schema)
            .Select(value => field.Set(BaseSpecFor(field), value))
            .ToList();
        if (!IsRequired(field))
            specs.Add(field.Set(specs[0], null));
        var rendered = specs.Select(spec => Render(CrdAdmission.WithDefaults(spec))).Distinct();
        Assert.True(
            rendered.Count() > 1,
            $"{name} does not change any generated object; if it has another effect, add the test that covers it to"
                + $" {nameof(CoveredByOtherTests)}"
        );
    }

    [Fact]
    public void Every_entry_in_the_coverage_maps_refers_to_an_existing_field_and_test()
    {
        Assert.Empty(CoveredByOtherTests.Keys.Except(SpecField.All.Select(field => field.Name)));
        var tests = typeof(FieldTests)
            .Assembly.GetTypes()
            .SelectMany(type => type.GetMethods())
            .Where(method => method.GetCustomAttributes<FactAttribute>().Any())
            .Select(method => method.Name)
            .ToHashSet(StringComparer.Ordinal);
        Assert.Empty(CoveredByOtherTests.Values.Concat(OtherKindFields.Values).Except(tests));
    }

    [Theory]
    [InlineData(typeof(StoreBackup))]
    [InlineData(typeof(StoreBackupSchedule))]
    [InlineData(typeof(StoreRestore))]
    [InlineData(typeof(StoreTenant))]
    public void Every_field_of_the_other_resource_kinds_has_a_test(Type kind)
    {
        var spec = (JsonObject)
            CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!;
        Assert.Empty(
            LeafPaths(spec, kind.Name).Where(name => !OtherKindFields.Keys.Any(known => IsWithin(name, known)))
        );

        static IEnumerable<string> LeafPaths(JsonObject schema, string path) =>
            StructuralSchema
                .Properties(schema)
                .SelectMany(property =>
                    property.Schema["properties"] is null
                        ? [$"{path}.{property.Name}"]
                        : LeafPaths(property.Schema, $"{path}.{property.Name}")
                );
    }

    [Fact]
    public void Certificate_lifetimes_follow_the_spec()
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
                .All.SelectMany(side => new[] { Lifetime.ForLeaf(spec, side), Lifetime.ForCA(spec, side) })
                .Select(lifetime => lifetime.TotalHours)
        );
    }

    [Fact]
    public void The_operator_presents_the_certificate_from_its_own_Secret() =>
        Assert.Equal(
            "b",
            ProvidedCertificates.OperatorSecretName(
                new ProvidedCertificatesSpec
                {
                    Member = new LocalReference { Name = "a" },
                    Operator = new LocalReference { Name = "b" },
                }
            )
        );

    static bool IsWithin(string name, string known) =>
        name == known || name.StartsWith(known + ".", StringComparison.Ordinal);

    static bool IsRequired(SpecField field)
    {
        var parent =
            field.Path.Count == 1
                ? CrdAdmission.Spec
                : SpecField.All.Single(one => one.Path.SequenceEqual(field.Path.SkipLast(1))).Schema;
        // These fields are required by CEL rules, not by the schema.
        return field.Name is "spec.bootstrap.restore.snapshot.url" or "spec.bootstrap.restore.snapshot.path"
            || (parent["required"] as JsonArray)?.Any(name => (string)name! == field.Path[^1]) == true;
    }

    /// <summary>Returns the minimal spec in which the field takes effect.</summary>
    static JsonObject BaseSpecFor(SpecField field)
    {
        var spec = new JsonObject();
        // Add a default backup target, unless the field under test belongs to a target. The kinds of backup target are
        // mutually exclusive.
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
                    MemberNetworkPolicy.Build(
                        new ClusterView
                        {
                            Cluster = cluster,
                            Features = Planner.Features,
                            Rules = RuleList.All,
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
