# Teaches Argo CD the health of a PaxosCluster. Without it, even a cluster that has lost its quorum looks Healthy.
#
#   kubectl -n argocd patch configmap argocd-cm --patch-file helm/argo-cd.yaml
data:
  resource.customizations.health.synod.dev_PaxosCluster: |
    local status = obj.status or {}
    local conditions = { Ready = {}, Quorate = {}, Reconciling = {}, Stalled = {}, Degraded = {} }
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end

    if conditions.Ready.reason == "NoController" then
      return { status = "Progressing", message = conditions.Ready.message }
    elseif status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The controller has not seen the latest spec yet." }
    elseif conditions.Stalled.status == "True" then
      return { status = "Degraded", message = conditions.Stalled.message }
    elseif conditions.Degraded.status == "True" then
      return { status = "Degraded", message = conditions.Degraded.message }
    elseif obj.spec.replicas == 0 then
      return { status = "Suspended", message = "The cluster is stopped, because spec.replicas is 0." }
    elseif conditions.Quorate.reason == "NoQuorum" then
      return { status = "Degraded", message = conditions.Quorate.message }
    elseif obj.spec.paused then
      return { status = "Suspended", message = "The controller does not apply the spec, because spec.paused is true." }
    elseif conditions.Reconciling.status ~= "False" then
      return { status = "Progressing", message = conditions.Reconciling.message }
    end
    return { status = "Healthy", message = conditions.Ready.message }
