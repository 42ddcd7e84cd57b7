<!-- SPDX-License-Identifier: Apache-2.0 -->
<script>
import { useData, withBase } from 'vitepress';
import { onMounted, ref, watch } from 'vue';

let loading;
let rendered = 0;

/** Loads Mermaid from the site itself, when the first diagram is shown. */
function loadMermaid() {
  loading ??= new Promise((onload, onerror) => {
    const src = withBase('/mermaid.min.js');
    document.head.append(Object.assign(document.createElement('script'), { src, onload, onerror }));
  });
  return loading.then(() => window.mermaid);
}
</script>

<script setup>
const props = defineProps({ source: String });
const { isDark } = useData();
const svg = ref('');

async function render() {
  const mermaid = await loadMermaid();
  mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' });
  svg.value = (await mermaid.render(`diagram-${rendered++}`, decodeURIComponent(props.source))).svg;
}

onMounted(render);
watch(isDark, render);
</script>

<template>
  <div class="diagram" v-html="svg" />
</template>
