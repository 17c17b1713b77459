-- Argo CD health check for all kinds of storecluster.io. In the ConfigMap argocd-cm, set it as the value of
-- resource.customizations.health.storecluster.io_StoreCluster, and likewise for StoreBackup, StoreBackupSchedule and
-- StoreRestore. It follows the same conditions as Helm and Flux.
local status = obj.status or {}
if status.conditions == nil or status.observedGeneration ~= obj.metadata.generation then
  return { status = "Progressing", message = "waiting for the operator to observe the spec" }
end

local conditions = {}
for _, condition in ipairs(status.conditions) do
  conditions[condition.type] = condition
end

if conditions.Stalled ~= nil then
  local health = conditions.Stalled.reason == "AwaitingConfirmation" and "Suspended" or "Degraded"
  return { status = health, message = conditions.Stalled.message }
end
if conditions.Reconciling ~= nil then
  return { status = "Progressing", message = conditions.Reconciling.message }
end
-- A suspended or paused object is Healthy too: Argo CD's Suspended would block later sync waves and PostSync hooks.
return { status = "Healthy", message = status.conditions[1].message }
