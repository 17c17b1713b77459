-- Argo CD health check for all storecluster.io resources. In the argocd-cm ConfigMap, set this script as the value of
-- resource.customizations.health.storecluster.io_StoreCluster, and of the corresponding keys for StoreBackup,
-- StoreBackupSchedule, StoreRestore and StoreTenant. The script evaluates the same conditions as Helm and Flux.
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
-- A suspended or paused object is also reported as Healthy, because Argo CD's Suspended status would block later sync
-- waves and PostSync hooks.
return { status = "Healthy", message = status.conditions[1].message }
